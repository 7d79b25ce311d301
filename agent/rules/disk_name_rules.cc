#include "agent/rules/disk_name_rules.h"

#include <fmt/core.h>
#include <set>
#include "agent/storage/disk_names.h"
#include "agent/types/drbd/drbd_config.h"
#include "agent/types/pool_usages.h"

namespace hapair::agent {
namespace {

constexpr const char* kMayChange = "can be another disk after a boot";

std::string kernel_name_problem(const std::string& path) {
  if (const std::string lasting = lasting_path(path); lasting != path)
    return fmt::format("{} {}; write {} instead", path, kMayChange, lasting);
  if (!BlockDevice::at(path))
    return fmt::format("{} does not exist, and {}; use the disk's name in /dev/disk/by-id", path, kMayChange);
  return fmt::format(
      "{} {}, and has no name in /dev/disk/by-id; give the disk a WWN or a serial number, or use a name in "
      "/dev/disk/by-path",
      path, kMayChange);
}

bool names_disk(const Usage& usage) {
  return usage.kind == Usage::Kind::device || usage.kind == Usage::Kind::reserved_disk ||
         usage.kind == Usage::Kind::replica;
}

}  // namespace

std::vector<std::string> kernel_disk_names(const AgentConfig& config) {
  std::vector<std::string> problems;
  std::set<std::string> reported;
  const auto check = [&](const std::string& key, const std::string& path) {
    if (is_kernel_name(path) && reported.insert(path).second)
      problems.push_back(config.source.remark(key, kernel_name_problem(path)));
  };
  std::size_t mailbox = 0;
  for (const ccm::NetworkConfig& network : config.pair.networks) {
    if (!network.device.empty()) check(fmt::format("ccm.mailbox_disks[{}].device", mailbox++), network.device);
  }
  for (std::size_t p = 0; p < config.pools.size(); ++p) {
    const PoolConfig& pool = config.pools[p];
    for (std::size_t r = 0; r < pool.resources.size(); ++r) {
      for (const Usage& usage : all_usages_of(pool.resources[r])) {
        if (names_disk(usage)) check(fmt::format("pools[{}].resources[{}]", p, r), usage.name);
      }
    }
    if (const auto drbd = drbd_of(pool); drbd && is_kernel_name(drbd->partner_disk))
      problems.push_back(config.source.remark(
          fmt::format("pools[{}].resources[0]", p),
          fmt::format("{0} on {1} {2}; write {1}=PATH with the disk's name in /dev/disk/by-id there",
                      drbd->partner_disk, config.pair.partner.view(), kMayChange)));
  }
  return problems;
}

}  // namespace hapair::agent
