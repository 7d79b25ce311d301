// The parameters of a pool's resource `ocf:hapair:drbd`, which makes it a replicated pool.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include "agent/config/agent_config.h"

namespace hapair::agent {

inline constexpr std::string_view kDrbdType = "ocf:hapair:drbd";

struct DrbdConfig {
  std::string resource;
  int minor = 0;
  std::string program;  // the resource agent
  // These are empty for an existing resource, whose configuration hapair does not write.
  std::string disk;
  std::string partner_disk;
  std::string address;
  std::string partner_address;
  int port = 0;

  [[nodiscard]] std::string device() const { return "/dev/drbd" + std::to_string(minor); }
};

// Empty for a pool on shared disks.
std::optional<DrbdConfig> drbd_of(const AgentConfig& config, const PoolConfig& pool);
bool has_drbd_pool(const AgentConfig& config);
// True if a pool that is in both configurations gains, loses or changes its DRBD device.
bool changes_replication(const AgentConfig& active, const AgentConfig& next);

void check_drbd_pools(ccm::ConfigObject& root, const AgentConfig& config);

}  // namespace hapair::agent
