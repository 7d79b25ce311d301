#include "agent/config/forecast_facts.h"

#include <fmt/core.h>

#include <algorithm>

#include "agent/config/fence_config.h"
#include "agent/config/fence_programs.h"
#include "agent/config/limits.h"
#include "agent/config/reservation_config.h"
#include "agent/core/fencing/tie_break.h"
#include "agent/core/view/disk_signs.h"

namespace hapair::agent {
namespace {

bool reaches(const FenceDeviceConfig& device, PartnersCcm ccm) {
  if (preempts_disks(device)) return ccm == PartnersCcm::answers || ccm == PartnersCcm::gone;
  return !is_poison(device) || ccm == PartnersCcm::answers || ccm == PartnersCcm::answers_alone;
}

}  // namespace

std::string forecast_time(Duration time) {
  const double ms = ms_of(time);
  return ms < 10'000 ? fmt::format("{:.0f} ms", ms) : fmt::format("{:.0f} s", ms / 1000);
}

AgentConfig with_usable_devices(const AgentConfig& config) {
  AgentConfig usable = config;
  for (const FenceDeviceConfig& device : config.fencing.devices) {
    if (proof_of(device) != StatusMeaning::unusable) continue;
    std::erase_if(usable.fencing.devices, [&device](const auto& each) { return each.level == device.level; });
  }
  return usable;
}

std::string device_names(const AgentConfig& config, PartnersCcm ccm) {
  std::string names;
  int level = 0;
  for (const FenceDeviceConfig& device : config.fencing.devices) {
    if (!reaches(device, ccm)) continue;
    names += (names.empty() ? "" : device.level == level ? " with " : ", then ") + device.name;
    level = device.level;
  }
  return names;
}

bool reads_power(const AgentConfig& config) {
  return std::ranges::count(config.fencing.devices, StatusMeaning::power, proof_of) > 0;
}

bool powers_dead_partner(const AgentConfig& config) {
  const auto first = std::ranges::find(config.fencing.devices, StatusMeaning::power, proof_of);
  if (first == config.fencing.devices.end()) return false;
  return std::ranges::any_of(config.fencing.devices, [&first](const FenceDeviceConfig& device) {
    // The outlet of a dead server reads "on", so hapair switches it off itself, and cycle undoes that.
    return device.level == first->level &&
           (device.action == FenceAction::reboot || (device.action == FenceAction::cycle && names_outlet(device)));
  });
}

bool has_mailbox_disk(const AgentConfig& config) {
  return std::ranges::any_of(config.pair.networks, [](const auto& network) { return !network.device.empty(); });
}

bool shows_life_on_disks(const AgentConfig& config) {
  const auto reserves = [&config](const NodeName& node) {
    return std::ranges::any_of(config.pools,
                               [&node](const PoolConfig& pool) { return pool.home == node && is_reserved(pool); });
  };
  return config.takeover.silence >= DiskSigns::kShortestSilence &&
         (std::ranges::all_of(config.pools, is_reserved) ||
          (reserves(config.pair.node) && reserves(config.pair.partner)));
}

Duration silence_timeout(const AgentConfig& config) { return std::max(config.takeover.silence, config.takeover.hold); }

Duration losers_delay(const AgentConfig& config) {
  const SplitTimes times = split_times(config.fencing);
  if (config.arbiter == ArbiterKind::corosync || times.acting == Duration{}) return {};
  return times.acting + kSplitMargin;
}

bool names_outlet(const FenceDeviceConfig& device) {
  return device.kind == FenceKind::agent && !is_bmc_agent(device) &&
         (fence_option(device, "plug") || fence_option(device, "port"));
}

std::string wait_text(const AgentConfig& config, Duration wait) {
  if (config.arbiter == ArbiterKind::corosync) {
    return fmt::format(
        "{} after this node gains quorum without it, plus up to 5.2 x quorum.device.timeout if there is a quorum "
        "device",
        forecast_time(wait));
  }
  return fmt::format("{} after it is first claimed on the mailbox disks", forecast_time(wait));
}

}  // namespace hapair::agent
