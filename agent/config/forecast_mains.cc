// The outcomes of a loss of mains power.
#include <fmt/core.h>

#include <algorithm>
#include <string>

#include "agent/config/fence_config.h"
#include "agent/config/forecast_facts.h"
#include "agent/config/forecast_outcomes.h"
#include "agent/config/limits.h"
#include "agent/config/reservation_config.h"
#include "agent/core/partner/last_contact.h"
#include "agent/types/drbd/drbd_config.h"
#include "ccm/base/join.h"

namespace hapair::agent::outcomes {
namespace {

// A preemption permits only the reserved pools. Pools on DRBD have a row of their own.
void add_unreserved_pools(const AgentConfig& config, FailureOutcome& row) {
  if (std::ranges::all_of(config.pools, is_reserved) || std::ranges::any_of(config.fencing.devices, names_outlet))
    return;
  row.outcome += "; pools without reserved disks wait for hapair confirm-down";
  row.by_itself =
      std::ranges::all_of(config.pools, [](const PoolConfig& pool) { return is_reserved(pool) || drbd_of(pool); });
}

bool outlasts_mains(const FenceDeviceConfig& device) {
  return !is_poison(device) && (proof_of(device) != StatusMeaning::power || names_outlet(device));
}

// How a node that has not met its partner can take every pool. Empty if it cannot.
std::string proof_when_alone(const AgentConfig& config, bool power_is_read) {
  std::string ways;
  if (!config.takeover.automatic) return ways;
  if (power_is_read) append_item(ways, "if the other reads off", ", or ");
  if (config.arbiter != ArbiterKind::corosync && shows_life_on_disks(config) &&
      std::ranges::all_of(config.pools, is_reserved) && std::ranges::any_of(config.fencing.devices, preempts_disks))
    append_item(ways, "if the reserved disks show no life", ", or ");
  if (lease_wait(config)) append_item(ways, "once the other's lease has expired", ", or ");
  return ways;
}

}  // namespace

FailureOutcome mains_lost(const AgentConfig& config) {
  const std::string partner = config.pair.partner.text();
  FailureOutcome row{fmt::format("there is no takeover until you run here: hapair confirm-down {}", partner), false};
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

FailureOutcome both_lose_power(const AgentConfig& config) {
  const std::string partner = config.pair.partner.text();
  const std::string proof = proof_when_alone(config, reads_power(config));
  const std::string wait = proof.empty() ? "serves nothing until the other answers; if the other stays down"
                                         : fmt::format("waits {} for the other, then takes over {}; otherwise",
                                                       forecast_time(LastContact::kPartnerWait), proof);
  return {fmt::format("the first node to boot {}, run {}hapair confirm-down {}", wait,
                      device_names(config).empty() ? "" : "hapair takeover here, which fences it, or ", partner),
          true};
}

// An outlet reads "on" although the server behind it is dead.
FailureOutcome returns_alone(const AgentConfig& config) {
  const std::string proof = proof_when_alone(config, false);
  return {proof.empty()
              ? "nothing is served, because this node cannot tell that from a split"
              : fmt::format("it waits {}, then takes over {}", forecast_time(LastContact::kPartnerWait), proof),
          !proof.empty()};
}

}  // namespace hapair::agent::outcomes
