// The part of the configuration that both daemons read: names, paths and links. agent/config reads the rest of the
// file.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/config/document.h"
#include "ccm/config/early_boot_config.h"
#include "ccm/poison/taker.h"
#include "ccm/wire/key_file.h"
#include "ccm/wire/mac.h"
#include "ccm/wire/observation.h"

namespace hapair::ccm {

enum class FabricKind : std::uint8_t { shm, iwarp, verbs };
inline constexpr std::array<std::string_view, 3> kFabrics{"shm", "iwarp", "verbs"};

// A rail's number is its index in the list, which must have the same order on both nodes.
struct RailConfig {
  RailName name;
  FabricKind fabric = FabricKind::shm;
  std::string dir;  // shm: a folder that both nodes see
  // iwarp and verbs: the early channel listens at `service_port`, and clients' ports at the next number.
  std::string address;  // this node's, IPv4 or IPv6
  std::string partner_address;
  std::uint16_t service_port = 0;
  Duration retry_timeout{};        // an operation fails after this long without an answer
  std::uint8_t ack_timeout = 0;    // verbs: each try takes 4.096 us x 2^ack_timeout
  std::uint8_t retry_count = 0;    // verbs: retries after the first try; 7 would be unlimited
  std::uint8_t traffic_class = 0;  // verbs: the DSCP and ECN byte; 0: the system's default
  bool crc = true;                 // iwarp: a CRC32C in every frame
  bool encrypt_ports = true;       // iwarp: false counts only if the partner sets it too
  std::optional<EarlyBootConfig> early_boot;
};

// An IP network or a mailbox disk whose heartbeats show that the partner runs when every rail is silent. Its number is
// its index in the list, with disks after networks. The order must be the same on both nodes.
struct NetworkConfig {
  NetworkName name;
  std::string device;   // the mailbox disk; empty for an IP network
  std::string address;  // this node's IPv4 or IPv6 address; empty for a disk
  std::string partner_address;
  std::uint16_t port = 0;  // UDP, at both ends
  Duration pace{};         // the heartbeat interval; a multiple of PairConfig::pace

  // For display: "network mgmt", "disk mailbox".
  [[nodiscard]] std::string title() const { return (device.empty() ? "network " : "disk ") + name.text(); }
};

// The watchdog that ccmd holds (ccm/watchdog). Linux counts its times in whole seconds.
struct WatchdogConfig {
  std::string device;     // a device, or the socket of a container's process 1
  Duration timeout{};     // the device resets the node after this long without a feed
  Duration pretimeout{};  // the device warns the kernel this long before the reset, if it can; zero: off
  // The operator's assurance that all resources end with this container's processes. Without it, no lease relies on a
  // container's watchdog.
  bool container_covers_pools = false;
  // A device is below /dev/, and a container's socket is elsewhere.
  [[nodiscard]] bool names_container() const { return !device.starts_with("/dev/"); }
  bool operator==(const WatchdogConfig&) const = default;
};
inline constexpr std::size_t kMaxWatchdogPath = 95;
// The watchdog timeout must span at least this many heartbeat intervals. ccmd feeds at the first heartbeat after each
// quarter of the timeout, and the rest allows for late heartbeats.
inline constexpr int kPacesPerWatchdogTimeout = 10;

// What this node does when its partner poisons it (ccm/poison/taker.h).
struct PoisonConfig {
  Duration bound{};  // the node resets unless everything has stopped within this time
  PoisonReset reset = PoisonReset::none;
};
inline constexpr const char* kKernelsBootId = "/proc/sys/kernel/random/boot_id";

struct PairConfig {
  PairName pair;
  NodeName node;  // this one
  NodeName partner;
  std::string key_file;                 // at least 32 bytes; readable by its owner alone
  std::string run_dir;                  // sockets, locks and the runtime phase; gone after a reboot
  std::string boot_id_file;             // kKernelsBootId, or a container's own file
  std::vector<RailConfig> rails;        // 1 to kMaxRails
  std::vector<NetworkConfig> networks;  // 0 to kMaxNetworks, with the disks
  Duration pace{};                      // the interval of heartbeats and of reads of the partner's page
  Duration operation_deadline{};        // ccmd drops the connection if an operation takes longer
  std::uint64_t port_memory_bytes = 0;  // the limit for all ports of all clients together
  std::optional<WatchdogConfig> watchdog;
  PoisonConfig poison;

  [[nodiscard]] std::string ccm_socket() const { return run_dir + "/ccm.sock"; }
};

// AF_INET, AF_INET6 (also with a zone, as in fe80::1%eth0), or AF_UNSPEC for anything else.
int family_of(const std::string& address);
std::string without_zone(const std::string& address);
// Quotes an invalid name for an error message, and says if it is too long.
std::string described_name(const std::string& text);

// Reads the keys that both daemons use; problems go to `root.problems()`. Does not call root.finish().
PairConfig read_pair_config(ConfigObject& root);

// Loads the key file. It must be a regular file of at least 32 bytes, without permissions for group and others. The
// error names the file, what was found and what is allowed. Also disables core dumps.
std::expected<PairKeys, std::string> load_keys(const std::string& file);

std::expected<BootId, std::string> load_boot_id(const std::string& file);

}  // namespace hapair::ccm
