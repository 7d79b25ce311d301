#include "agent/config/uncovered.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "agent/config/forecast.h"
#include "agent/config/forecast_facts.h"
#include "agent/types/drbd/drbd_config.h"

namespace hapair::agent {
namespace {

// Empty if the failure needs no remedy here, or if another failure's entry already gives it.
std::string_view remedy_for(FailureKind kind, const AgentConfig& config) {
  constexpr std::string_view kAutomatic = "add a fence device or leases, and set takeover.automatic to true";
  const bool manual = !config.takeover.automatic && config.arbiter != ArbiterKind::pacemaker;
  const bool only_drbd =
      std::ranges::all_of(config.pools, [](const PoolConfig& pool) { return drbd_of(pool).has_value(); });
  switch (kind) {
    case FailureKind::partner_down:
      return manual ? kAutomatic : "add a power switch, reserved disks, or a mailbox disk with watchdogs";
    case FailureKind::mains_lost:
      if (only_drbd) return {};
      return manual ? "" : "add reserved disks as a fence level, switched outlets, or a mailbox disk with watchdogs";
    case FailureKind::partner_reboots:
      return kAutomatic;
    case FailureKind::daemon_lost:
    case FailureKind::ccmd_lost:
      return manual ? kAutomatic : "add a power switch";
    case FailureKind::storage_stalled:
      // Only a consumer of the client library can report a stall, and the key is the one sign that there is any.
      return config.takeover.storage_stalled ? "add a power switch" : "";
    case FailureKind::poisoned:
      return "set ccm.poison.reset";
    case FailureKind::partner_and_mailbox_lost:
      if (manual) return kAutomatic;
      if (has_drbd_pool(config.pools) || reads_power(config))
        return deciding_disks(config.pair).size() > 1 ? "" : "use three mailbox disks";
      return deciding_disks(config.pair).size() > 1 ? "add a power switch"
                                                    : "add a power switch, or use three mailbox disks";
    case FailureKind::all_links_lost:
      if (config.arbiter == ArbiterKind::pacemaker) return "set pacemaker.request_fence to false";
      if (manual || !has_drbd_pool(config.pools)) return {};
      return R"(use a mailbox disk with watchdogs and "arbiter": "mailbox", so that writes to DRBD go on)";
    case FailureKind::returns_alone:
      if (manual) return {};
      return has_drbd_pool(config.pools) ? "add a mailbox disk with watchdogs, as a witness"
                                         : "add reserved disks as a fence level, or a mailbox disk with watchdogs";
    case FailureKind::stays_off:
      return R"(set "action": "cycle" for the fence device)";
    case FailureKind::replication_lost:
      return "add a rail on another network";
    case FailureKind::standby_copy_lost:
      return manual ? "" : "add a mailbox disk with watchdogs, or switched outlets as a second fence level";
    case FailureKind::handover_lost:
    case FailureKind::partner_powered_off:
    case FailureKind::partner_shuts_down:
    case FailureKind::fence_device_lost:
    case FailureKind::storage_fenced:
    case FailureKind::rails_lost:
    case FailureKind::isolated:
    case FailureKind::mailbox_minority_lost:
    case FailureKind::mailbox_lost:
    case FailureKind::quorum_unsafe:
    case FailureKind::corosync_stopped:
    case FailureKind::quorum_device_lost:
    case FailureKind::promotion_conflict:
    case FailureKind::no_promotion:
    case FailureKind::both_lose_power:
      break;
  }
  return {};
}

}  // namespace

std::vector<Uncovered> uncovered_failures(const AgentConfig& config) {
  std::vector<Uncovered> all;
  for (Forecast& row : forecast(config)) {
    const std::string_view remedy = row.by_itself ? "" : remedy_for(row.kind, config);
    if (!remedy.empty()) all.push_back({row.kind, std::move(row.failure), std::string(remedy)});
  }
  return all;
}

}  // namespace hapair::agent
