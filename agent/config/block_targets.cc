#include "agent/config/block_targets.h"

#include <algorithm>
#include "agent/config/file_servers.h"

namespace hapair::agent {

std::optional<block::Target> target_of(const ResourceConfig& resource) {
  if (resource.type == "ocf:hapair:iscsi-target") return block::parse_iscsi_target(settings_of(resource));
  if (resource.type == "ocf:hapair:nvme-target") return block::parse_nvme_target(settings_of(resource));
  return std::nullopt;
}

bool serves_blocks(const PoolConfig& pool) {
  return std::ranges::any_of(pool.resources, [](const ResourceConfig& resource) {
    const std::string& agent = resource.agent;
    return agent == "iscsi-target" || agent == "nvme-target" || agent == "iSCSITarget" || agent == "nvmet-subsystem";
  });
}

}  // namespace hapair::agent
