// The input of `hapair init`, and the two configurations that it produces. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace hapair::cli {

struct PlannedEarlyBoot {
  std::string json{};     // empty: none
  std::string why_not{};  // may be empty
};

// A link between the nodes. Links with an RDMA device become rails; if there are none, links without the default route
// do, or else the first link. The others become heartbeat networks.
struct PlannedLink {
  std::string name;
  std::string address;  // of this node
  std::string partner_address;
  bool rdma = false;
  bool default_route = false;
  PlannedEarlyBoot early_boot{};
  std::optional<PlannedEarlyBoot> partner_early_boot{};  // if the partner was surveyed
  bool heartbeats_only = false;
};

struct PlannedFence {
  std::string agent;
  std::vector<std::pair<std::string, std::string>> options;
};

std::string options_json(const PlannedFence& fence);

enum class PoolService : std::uint8_t { none, nfs, smb, iscsi, nvme };

struct PlannedAddress {
  std::string ip;
  std::string prefix_length;  // may be empty
  std::string gateway{};
};

struct PlannedPool {
  std::string name;
  std::string home;
  std::string device;
  std::string directory;
  std::string file_system;
  std::vector<PlannedAddress> addresses;
  PoolService service = PoolService::none;
  std::string lvm;                   // "GROUP/VOLUME", in place of a device
  std::string zfs;                   // "POOL/DATASET" or "POOL", in place of a device
  std::string clients;               // hosts, initiators or host NQNs, separated by spaces
  std::string target;                // the IQN or NQN; empty: a generated one
  std::vector<std::string> exports;  // NFS exports or SMB shares
  std::string realm;                 // the Active Directory domain of an SMB server
  std::string workgroup;
  std::string serial;  // of the first LUN or namespace; empty: a generated one
  std::vector<std::string> more_disks;
  std::string chap_file;
  std::string transport;
  bool reserved = false;
  std::string drbd;  // the local disks, or the name of an existing resource; `device` is then the DRBD device

  // The first service address, by which clients know the pool; empty if there is none.
  [[nodiscard]] std::string address() const { return addresses.empty() ? "" : addresses.front().ip; }
  [[nodiscard]] bool is_block() const { return service == PoolService::iscsi || service == PoolService::nvme; }
};

struct PairPlan {
  std::string pair;
  std::string node;  // the node on which init runs
  std::string partner;
  std::string key_file;
  std::vector<PlannedLink> links;
  std::vector<std::string> mailboxes;
  std::optional<PlannedFence> against_partner;  // both nodes have a fence device, or neither has
  std::optional<PlannedFence> against_node;
  std::vector<PlannedPool> pools;
  // See protection_plan.h.
  std::string watchdog{};  // for leases; empty: there are none
  bool fences_by_disks = false;
  bool powers_on = false;
  std::string partner_watchdog{};  // empty: the same as `watchdog`
  int first_drbd_minor = 100;      // above those that administrators usually choose

  [[nodiscard]] bool replicates() const {
    return std::ranges::any_of(pools, [](const PlannedPool& pool) { return !pool.drbd.empty(); });
  }
};

enum class Side : std::uint8_t { node, partner };
// Returns the hapair.json of one node, with comments.
std::string configuration_of(const PairPlan& plan, Side side);

// The parsed value of a question or flag. The error is "found ...; allowed: ...".
template <class T>
using Taken = std::expected<T, std::string>;
Taken<std::string> take_name(std::string_view text);
Taken<std::string> take_address(std::string_view text);
Taken<std::string> take_path(std::string_view text);    // absolute
Taken<PlannedFence> take_fence(std::string_view text);  // "fence_ipmilan ip=10.0.0.12 lanplus=1"
// Sets the pool's address from "192.0.2.10/24". The prefix length is optional.
std::expected<void, std::string> take_service_address(std::string_view text, PlannedPool& into);

}  // namespace hapair::cli
