#include "agent/core/status/advisor.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>

#include "agent/core/messages/fence_messages.h"
#include "agent/core/messages/message.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"
#include "agent/core/status/copy_advisor.h"
#include "agent/core/status/fence_advisor.h"
#include "agent/core/status/node_status.h"
#include "agent/core/status/trouble_advisor.h"
#include "agent/core/view/life_evidence.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

namespace {

std::string_view name_of(const EngineState& view, PoolIndex pool) { return view.config.pools[pool].name.view(); }

// `hapair takeover` cannot work without a working fence device.
bool can_fence(const EngineState& view) { return view.config.policy.fences && !view.fence.devices_broken(); }

NodeReason promotion_reason(const EngineState& view, PoolRange pools) {
  const std::string_view partner = view.config.partner.view();
  for (const PoolIndex i : pools) {
    const PoolMachine& pool = view.pools[i];
    if (view.placement().order(i) != ClusterOrder::promoted || pool.state() == PoolState::serving) continue;
    const std::string_view name = name_of(view, i);
    if (pool.takeover_refused()) {
      return {fmt::format("{} cannot be promoted here: its claim could not be written to disk", name),
              "free or repair the disk that holds state_dir"};
    }
    if (const PartnerPool* theirs = view.partner.pool(i); theirs && view.waits[i].has(Wait::partner_demoted)) {
      return {
          fmt::format("{} cannot be promoted here yet: {} still holds it ({})", name, partner, text_of(theirs->state)),
          fmt::format("check crm_mon; the clone must be demoted on {} first", partner)};
    }
    if (const auto other = view.placement().overlapping_pool(i); other && view.waits[i].has(Wait::other_promoted)) {
      return {fmt::format("{} cannot be promoted here yet: {} does not answer, and may have one of its disks or "
                          "addresses in {}, because the configurations differ",
                          name, partner, name_of(view, *other)),
              fmt::format("restore the links to {}, or let the cluster promote {} here too", partner,
                          name_of(view, *other))};
    }
    if (view.waits[i].has(Wait::cluster_fence)) {
      return {fmt::format("{} cannot be promoted here yet: {} is {}, does not answer, and may still be running it",
                          name, partner, heartbeat::text_of(view.partner.verdict())),
              view.partner.verdict() == Verdict::unknown ? std::string("start ccmd on this node")
                                                         : fmt::format("fence {} through the cluster", partner)};
    }
    return {fmt::format("{} is being promoted here and is in state {}: {}", name, text_of(pool.state()), pool.reason()),
            "see hapair why"};
  }
  return {};
}

NodeReason withheld_fence_reason(const EngineState& view, PoolIndex pool) {
  const FenceRule rule = view.waits[pool].fence;
  const NodeReason obstacle = fence_obstacle(view, rule);
  if (obstacle.empty()) return {};
  const std::string_view partner = view.config.partner.view();
  const std::string_view name = name_of(view, pool);
  std::string why = fmt::format("{} is not taken over: {}", name, obstacle.why);
  const std::string takeover = fmt::format("run here: hapair takeover {} (this fences it)", name);
  if (rule == FenceRule::partner_lives)
    return {std::move(why), fmt::format("{}; if clients cannot reach {}, {}", obstacle.to_do, partner, takeover)};
  const std::string way =
      can_fence(view) ? takeover
                      : fmt::format("verify that it is powered off, then run here: hapair confirm-down {}", partner);
  return {.why = std::move(why),
          .to_do = rule == FenceRule::never_heard
                       ? fmt::format("if {} will stay down, {}", partner, way)
                       : fmt::format("{}; if you know that {} is down, {}", obstacle.to_do, partner, way),
          .confirms = !can_fence(view)};
}

bool fence_has_failed(const EngineState& view, PoolIndex pool) {
  const bool unrepaired = view.fence.devices_broken() && last_fence_failed(view) &&
                          view.partner.verdict() == Verdict::unreachable && wants_fence(view.waits[pool].fence);
  return view.fence.failing() || (view.pools[pool].in(PoolState::fencing) && (view.fence.attempt() > 1 || unrepaired));
}

// Only the expiry of the partner's lease could prove the claim, and the wait for it has not begun.
NodeReason uncommitted_claim_reason(const EngineState& view, PoolIndex pool) {
  const Instant now = view.lifecycle.last_step();
  const bool fence_may_help = wants_fence(view.waits[pool].fence) && !fence_has_failed(view, pool);
  const bool silent = view.partner.verdict() == Verdict::unreachable && now >= view.partner.silence_over_at();
  if (!view.waits[pool].has(Wait::arbiter) || !silent || fence_may_help) return {};
  const bool mailbox = view.config.policy.lease_arbiter == LeaseArbiter::mailbox;
  return or_confirmation(
      view,
      fmt::format("{} is not taken over yet: {}", name_of(view, pool),
                  mailbox ? "its claim is not on the mailbox disks" : "this node has no quorum without its partner"),
      mailbox ? "if this lasts, run hapair mailbox check" : "if this lasts, run corosync-quorumtool");
}

// Suggests confirm-down after a failed fence, because every fence device may have failed with the partner.
NodeReason with_way_without_a_fence(const EngineState& view, NodeReason reason) {
  if (!last_fence_failed(view) || view.partner.verdict() != Verdict::unreachable) return reason;
  reason.to_do += "; if no fence device can answer, " + view.out.render(msg::HowToTakeOver{true});
  reason.confirms = true;
  return reason;
}

// Nothing is missing but this node's own lease.
NodeReason lapsed_lease_reason(const EngineState& view, PoolIndex pool) {
  const Instant now = view.lifecycle.last_step();
  if (!view.waits[pool].has(Wait::own_lease) || !view.node_lease.needs_power_readings(now) || view.partner.responds() ||
      view.inhibitions.bars(pool))
    return {};
  if (const auto& promised = view.store.wanted().pair.bound;
      promised && !view.basis.applied_terms().within(*promised)) {
    return or_confirmation(view,
                           fmt::format("{} is not started: this node's watchdog is slower than {} expects",
                                       name_of(view, pool), view.config.partner.view()),
                           "restore ccm.watchdog.timeout_ms and reboot");
  }
  return or_confirmation(view,
                         fmt::format("{} is not started: this node has no lease, because {}", name_of(view, pool),
                                     view.out.render(view.source().renewal_problem(now))),
                         fmt::format("run {} and repair the cause",
                                     view.config.has_witness() ? "hapair mailbox check" : "corosync-quorumtool"));
}

NodeReason takeover_reason(const EngineState& view, PoolRange pools) {
  const std::string_view partner = view.config.partner.view();
  for (const PoolIndex i : pools) {
    if (NodeReason reason = lapsed_lease_reason(view, i); !reason.empty()) return reason;
    const PoolMachine& pool = view.pools[i];
    const bool retried = fence_has_failed(view, i) && view.may_take_automatically(i) && !view.partner_leases.armed();
    if (retried && (pool.claims() || pool.takeover_refused()) && !pool.disk_refused()) {
      return with_way_without_a_fence(
          view, {fmt::format("{} is not taken over: fencing was not confirmed", name_of(view, i)),
                 "repair the fence device (hapair fence test); fencing is retried automatically"});
    }
    if (!pool.takeover_refused()) continue;
    const bool confirms = view.rules.needs_confirmation(i);
    const NodeReason reason{.why = fmt::format("{} is not taken over: {}", name_of(view, i), pool.reason()),
                            .to_do = fmt::format("repair the cause (see hapair why), {} {}", confirms ? "or" : "then",
                                                 view.out.render(i, msg::HowToTakeOver{confirms})),
                            .confirms = confirms};
    return confirms ? reason : with_way_without_a_fence(view, reason);
  }
  for (const PoolIndex i : pools) {
    if (view.waits[i].has(Wait::partner_lease)) continue;
    if (NodeReason reason = withheld_fence_reason(view, i); !reason.empty()) return reason;
    if (view.pools[i].in(PoolState::fencing) && view.partner.proof().is_from(ProofSource::shutdown) &&
        !view.fence.in_flight()) {
      return {fmt::format("{} is not taken over yet: {} has shut down cleanly and may be rebooting", name_of(view, i),
                          partner),
              fmt::format("wait for its boot, or run here: hapair takeover {} (this fences it)", name_of(view, i)),
              true};
    }
    if (NodeReason reason = uncommitted_claim_reason(view, i); !reason.empty()) return reason;
    if (view.waits[i].fence == FenceRule::turn && view.pools[i].claims() && !view.pools[i].claim().automatic()) {
      return {fmt::format(
                  "{} is not taken over yet: this node waits for its turn to fence {}, so that both cannot lose power",
                  name_of(view, i), partner),
              fmt::format("wait; or, if {} cannot be fencing this node, run here: hapair takeover --force {}", partner,
                          name_of(view, i))};
    }
  }
  for (const PoolIndex i : pools) {
    if (!view.waits[i].has(Wait::partner_lease)) continue;
    return {fmt::format("{} is not taken over yet: the lease of {} has not expired", name_of(view, i), partner),
            "wait for the takeover, which needs no operator; hapair why shows when it is due", true};
  }
  return {};
}

// The partner cannot release the pool, and this node will not take it over automatically.
NodeReason unserved_reason(const EngineState& view, PoolIndex pool) {
  if (view.inhibitions.directed(pool, Directive::kStopped | Directive::kMaintenance)) return {};
  const std::string_view partner = view.config.partner.view();
  const bool agreed = view.pools[pool].in(PoolState::elsewhere, PoolState::released);
  if (!agreed && !(view.pools[pool].in(PoolState::unsettled) && view.partner.proven_down())) return {};
  const std::optional<PartnerView>& theirs = view.partner.view();
  if (view.partner.verdict() == Verdict::leaving) {
    const bool left_in_use = theirs && theirs->pools[pool].in_use;
    if (!left_in_use) return {};
    return {fmt::format("{} is not started, because it was in use on {} when hapaird stopped there",
                        name_of(view, pool), partner),
            fmt::format("end that use, then run on {}: systemctl start hapaird", partner)};
  }
  if (!view.waits[pool].has(Wait::operator_)) return {};
  const bool standby = view.inhibitions.in_standby();
  const bool confirms = !standby && (view.rules.needs_confirmation(pool) || view.fence.devices_broken());
  const std::string way =
      standby ? "run here: hapair standby off" : view.out.render(pool, msg::HowToTakeOver{confirms});
  return {.why = fmt::format("{} is not taken over automatically, and {} is {}", name_of(view, pool), partner,
                             heartbeat::text_of(view.partner.verdict())),
          .to_do = fmt::format("if {} will stay down, {}", partner, way),
          .confirms = confirms};
}

NodeReason contact_reason(const EngineState& view, PoolRange pools) {
  const std::string_view partner = view.config.partner.view();
  const NodeState state = node_state(view);
  if (state == NodeState::isolated && view.partner.verdict() == Verdict::unproven) {
    return {fmt::format("{} is not authenticated, so the pool owners cannot be determined", partner),
            "if this lasts, compare key_file, pair, node names and versions on both nodes; \"rejected\" in hapair "
            "status --verbose shows what differs"};
  }
  const auto waits_for = [&view](Wait reason) {
    return [&view, reason](PoolIndex i) { return view.waits[i].has(reason); };
  };
  if ((state == NodeState::isolated || state == NodeState::joining) &&
      std::ranges::any_of(PoolRange{0, view.pools.size()}, waits_for(Wait::partner_report))) {
    const std::string_view first = view.inhibitions.in_standby() ? "hapair standby off; then " : "";
    const std::string why = fmt::format("waiting for {} (currently {}) to report which pools it serves", partner,
                                        heartbeat::text_of(view.partner.verdict()));
    if (std::ranges::all_of(pools, waits_for(Wait::time_alone)))
      return {why, fmt::format("wait; if {} stays silent, this node takes over when its lease has expired", partner),
              true};
    if (can_fence(view)) return {why, fmt::format("if {} will stay down, run: {}hapair takeover", partner, first)};
    return {.why = why,
            .to_do = fmt::format("if {0} is powered off and will stay down, run: {1}hapair confirm-down {0}", partner,
                                 first),
            .confirms = true};
  }
  for (const PoolIndex i : pools) {
    if (NodeReason reason = unserved_reason(view, i); !reason.empty()) return reason;
  }
  return {};
}

NodeReason reason_for(const EngineState& view, PoolRange pools) {
  const std::string_view partner = view.config.partner.view();
  if (view.lifecycle.pool_dropped()) {
    return {view.lifecycle.offline_reason(),
            fmt::format("restore the file that has the pool, from {} if it is current there, and restart hapaird",
                        partner)};
  }
  if (view.lifecycle.offline()) {
    return {view.lifecycle.offline_reason(),
            "find out which node serves the pools, then run: hapair reset-state --yes"};
  }
  if (view.poison.pending()) {
    const std::string why = view.poison_obstacle();
    return {
        fmt::format("{} ordered this node to stop all pools (poison){}", partner, why.empty() ? "" : ", and " + why),
        why.empty() ? fmt::format("run hapair why on {}", partner)
                    : fmt::format("stop the remaining resources manually, or run hapair why on {}", partner)};
  }
  if (view.inhibitions.in_maintenance()) {
    return {"in maintenance: automatic failover and resource monitoring are off",
            "when the work is done, run: hapair maintenance off"};
  }
  NodeReason reason = copy_reason(view, pools);
  if (reason.empty()) reason = failure_reason(view, pools);
  if (reason.empty())
    reason = view.placement().decides_takeovers() ? takeover_reason(view, pools) : promotion_reason(view, pools);
  if (reason.empty() && view.placement().decides_takeovers()) reason = contact_reason(view, pools);
  return reason.empty() ? warning_reason(view, pools) : reason;
}

// No advice may offer a confirmation that would be refused.
NodeReason without_refused_confirmation(const EngineState& view, NodeReason reason) {
  const std::string_view evidence = life_evidence(view);
  if (evidence.empty() || !reason.confirms) return reason;
  const std::string_view partner = view.config.partner.view();
  if (!reason.why.contains(evidence)) reason.why += fmt::format("; {} {}", partner, evidence);
  return {std::move(reason.why), fmt::format("repair the links, or switch {} off", partner)};
}

}  // namespace

NodeReason node_reason(const EngineState& view) {
  return without_refused_confirmation(view, reason_for(view, {0, view.pools.size()}));
}

NodeReason pool_reason(const EngineState& view, PoolIndex pool) {
  return without_refused_confirmation(view, reason_for(view, {pool, pool + 1}));
}

}  // namespace hapair::agent
