#include "agent/config/forecast_mains.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>

#include "agent/config/fence_config.h"
#include "agent/config/forecast_facts.h"
#include "agent/config/limits.h"
#include "agent/config/reservation_config.h"
#include "agent/types/drbd/drbd_config.h"

namespace hapair::agent {
namespace {

// A preemption permits only the reserved pools. Pools on DRBD have a row of their own.
void add_unreserved_pools(const AgentConfig& config, Forecast& row) {
  if (std::ranges::all_of(config.pools, is_reserved) || std::ranges::any_of(config.fencing.devices, names_outlet))
    return;
  row.outcome += "; pools without reserved disks wait for hapair confirm-down";
  row.by_itself =
      std::ranges::all_of(config.pools, [](const PoolConfig& pool) { return is_reserved(pool) || drbd_of(pool); });
}

bool outlasts_mains(const FenceDeviceConfig& device) {
  return !is_poison(device) && (proof_of(device) != StatusMeaning::power || names_outlet(device));
}

}  // namespace

Forecast mains_lost(const AgentConfig& config) {
  const std::string partner = config.pair.partner.text();
  Forecast row{FailureKind::mains_lost, partner + " loses mains power, and its BMC with it",
               fmt::format("there is no takeover until you run here: hapair confirm-down {}", partner), false};
  if (!config.takeover.automatic) return row;
  const auto device = std::ranges::find_if(config.fencing.devices, outlasts_mains);
  const auto wait = lease_wait(config);
  row.by_itself = device != config.fencing.devices.end() || wait;
  if (device != config.fencing.devices.end()) {
    row.outcome =
        fmt::format("after {} of silence it is fenced by {}", forecast_time(silence_timeout(config)), device->name);
    if (preempts_disks(*device)) add_unreserved_pools(config, row);
  } else if (wait) {
    row.outcome = fmt::format("this node takes over when its lease expires, {}", wait_text(config, *wait));
  }
  return row;
}

std::optional<Forecast> handover_lost(const AgentConfig& config) {
  const auto covers_every_pool = [&](const FenceDeviceConfig& each) {
    return outlasts_mains(each) && (!preempts_disks(each) || std::ranges::all_of(config.pools, is_reserved));
  };
  const auto& devices = config.fencing.devices;
  if (!config.takeover.automatic || !lease_wait(config) || std::ranges::any_of(devices, covers_every_pool)) return {};
  const std::string partner = config.pair.partner.text();
  return Forecast{FailureKind::handover_lost,
                  fmt::format("{} {} just as a pool is handed to it", partner,
                              std::ranges::all_of(devices, is_poison) ? "goes down" : "loses mains power"),
                  fmt::format("that pool has no lease yet, so it waits until {0} boots. If {0} is powered off, run "
                              "here: hapair confirm-down {0}",
                              partner),
                  false};
}

}  // namespace hapair::agent
