// What this node has that a configuration could name: interfaces, RDMA devices, disks that may be shared, fence agents.
// Looks, and changes nothing.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "ccm/config/early_boot_config.h"

namespace hapair::cli {

struct FoundInterface {
  std::string name;
  std::string address;  // the first one, IPv4 before IPv6; never a link-local one
  std::string rdma;     // the RDMA device on it; empty: none
  bool default_route = false;
  std::expected<ccm::EarlyBootConfig, std::string> early_boot{};  // or why a rail on it starts later
  int prefix_length = 0;
};

// Neither ATA, USB nor NVMe, which one node has for itself, nor used here.
struct FoundDisk {
  std::string path;  // below /dev/disk/by-id: the same on both nodes
  std::uint64_t bytes = 0;
  std::string file_system;  // "xfs"; empty: none is known
};

struct NodeSurvey {
  std::string host;  // its name, up to the first dot
  std::vector<FoundInterface> interfaces;
  std::vector<FoundDisk> disks;
  std::vector<std::string> fence_agents;
  std::string watchdog;  // a hardware watchdog's device; empty: there is none
};

// Where the system tells of itself; another root for tests.
NodeSurvey survey_node(const std::string& root = "");

}  // namespace hapair::cli
