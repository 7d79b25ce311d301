// The parameters of a pool's resource `ocf:hapair:drbd`, which makes it a replicated pool.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include "agent/types/pool_config.h"
#include "ccm/config/document.h"

namespace hapair::agent {

inline constexpr std::string_view kDrbdType = "ocf:hapair:drbd";
inline constexpr const char* kDrbdUnderPacemaker =
    "pools on DRBD do not work under Pacemaker; use its agent ocf:linbit:drbd there";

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
  bool verify_partner = false;  // the link is authenticated with a secret that is derived from the pair's key

  [[nodiscard]] std::string device() const { return "/dev/drbd" + std::to_string(minor); }
};

// Empty for a pool on shared disks.
std::optional<DrbdConfig> drbd_of(const PoolConfig& pool);
bool has_drbd_pool(const PoolList& pools);
// True if a pool that is in both lists gains, loses or changes its DRBD device or link. The nodes could not
// change a link one at a time.
bool changes_replication(const PoolList& active, const PoolList& next);
void check_drbd_order(ccm::ConfigObject& pool, const std::vector<ResourceConfig>& resources);

}  // namespace hapair::agent
