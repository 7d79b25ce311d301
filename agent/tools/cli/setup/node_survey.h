// Finds this node's interfaces, RDMA devices, possibly shared disks and fence agents. It changes nothing.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include <map>
#include "ccm/config/early_boot_config.h"

namespace hapair::cli {

struct FoundInterface {
  std::string name;
  std::string address;  // the first one, IPv4 before IPv6; never a link-local one
  std::string rdma;     // the RDMA device on it; empty: none
  bool default_route = false;
  std::expected<ccm::EarlyBootConfig, std::string> early_boot{};  // the error says why early boot is impossible
  int prefix_length = 0;
  std::string early_boot_change{};  // what the system's network configuration needs first; may be empty
};

// A disk that is not in use here, and is not ATA, USB or NVMe, which are usually local.
struct FoundDisk {
  std::string path;  // below /dev/disk/by-id: the same on both nodes
  std::uint64_t bytes = 0;
  std::string file_system;  // "xfs"; empty: none is known
};

struct NodeSurvey {
  std::string host;  // the host name, up to the first dot
  std::vector<FoundInterface> interfaces;
  std::vector<FoundDisk> disks;
  std::vector<std::string> fence_agents;
  std::string watchdog;                            // a hardware watchdog's device; empty: there is none
  std::map<std::string, std::string> addresses{};  // as own_addresses() returns them
  std::string bmc{};                               // the result of own_bmc_address(); survey_node() leaves it empty
  std::chrono::seconds watchdog_floor{};           // from shortest_watchdog_timeout()
};

// The shortest timeout that the device's driver grants; zero if it does not say. Opening the device would start it.
std::chrono::seconds shortest_watchdog_timeout(const std::string& device, const std::string& root = "/");

// Maps every address of this machine to its interface.
std::map<std::string, std::string> own_addresses();
// Asks this machine's BMC through ipmitool. Empty if that fails.
std::string own_bmc_address();

// `root` is empty, except in tests.
NodeSurvey survey_node(const std::string& root = "");

}  // namespace hapair::cli
