#include "agent/rules/trust_rules.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "agent/base/os/file_trust.h"
#include "agent/config/fence_type.h"
#include "agent/config/named_files.h"
#include "agent/config/reservation_config.h"
#include "agent/types/drbd/drbd_config.h"
#include "ccm/base/escape.h"

namespace hapair::agent {

std::vector<std::string> changeable_files(const AgentConfig& config) {
  std::set<std::string> paths = trusted_files(config);
  paths.insert({config.source.file(), config.pair.key_file});
  std::vector<std::string> problems;
  for (const std::string& path : paths) {
    if (const auto trusted = check_trusted(path); !trusted)
      problems.push_back(config.source.file() + ": " + escaped(trusted.error()));
  }
  return problems;
}

std::vector<std::string> pools_open_to_a_resume(const AgentConfig& config) {
  const std::vector<FenceDeviceConfig>& devices = config.fencing.devices;
  const auto proof_of = [](const FenceDeviceConfig& device) { return type_of(device).traits(device).proves; };
  const auto hypervisor = std::ranges::find_if(devices, [&](const FenceDeviceConfig& device) {
    return proof_of(device) == StatusMeaning::machine &&
           std::ranges::none_of(devices, [&](const FenceDeviceConfig& other) {
             return other.level == device.level && proof_of(other) == StatusMeaning::power;
           });
  });
  std::vector<std::string> problems;
  if (hypervisor == devices.end() || config.fencing.accept_suspend_risk) return problems;
  for (const PoolConfig& pool : config.pools) {
    if (is_reserved(pool)) continue;
    problems.push_back(config.source.remark(
        fmt::format("fencing.devices[{}].agent", hypervisor->position),
        fmt::format(
            "a suspended or migrated machine also reads as \"off\", and would write to {} when it resumes; {}if "
            "no node is ever suspended or migrated, set fencing.accept_suspend_risk to true (hapair init "
            "--without suspend-safety)",
            pool.name.view(), drbd_of(pool) ? "" : "give it a resource of type \"scsi:reservation\", or, ")));
  }
  return problems;
}

}  // namespace hapair::agent
