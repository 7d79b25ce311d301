#include "agent/core/status/advisor.h"

#include <fmt/core.h>

#include <vector>

#include "agent/core/messages/fence_messages.h"
#include "agent/core/messages/message.h"
#include "agent/core/messages/partner_messages.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

Advisor::Advisor(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle, const InhibitionSet& inhibitions,
                 const PoisonState& poison, const PartnerTracker& partner, const Pools& pools,
                 const PartnerLeases& partner_leases, const LeaseSource& source, const FenceCoordinator& fence,
                 const FenceHistory& history, const Placement& placement, const PoolDriver& driver,
                 const FenceRules& rules, const PoisonHandler& poisoning, const NodeStatus& status,
                 const TroubleAdvisor& troubles)
    : config_(config),
      out_(out),
      lifecycle_(lifecycle),
      inhibitions_(inhibitions),
      poison_(poison),
      partner_(partner),
      pools_(pools),
      partner_leases_(partner_leases),
      source_(source),
      fence_(fence),
      history_(history),
      placement_(placement),
      driver_(driver),
      rules_(rules),
      poisoning_(poisoning),
      status_(status),
      troubles_(troubles) {}

NodeReason Advisor::node_reason() const {
  const std::string_view partner = config_.partner.view();
  if (lifecycle_.pool_dropped())
    return {lifecycle_.offline_reason(), "add the pool to the configuration again and restart hapaird"};
  if (lifecycle_.offline()) {
    return {lifecycle_.offline_reason(), "find out which node serves the pools, then run: hapair reset-state --yes"};
  }
  if (poison_.pending()) {
    const std::string why = poisoning_.obstacle();
    return {
        fmt::format("{} ordered this node to stop all pools (poison){}", partner, why.empty() ? "" : ", and " + why),
        why.empty() ? fmt::format("run hapair why on {}", partner)
                    : fmt::format("stop the remaining resources manually, or run hapair why on {}", partner)};
  }
  if (inhibitions_.in_maintenance()) {
    return {"in maintenance: automatic failover and resource monitoring are off",
            "when the work is done, run: hapair maintenance off"};
  }
  NodeReason reason = troubles_.failure();
  if (reason.empty()) reason = placement_.decides_takeovers() ? takeover_reason() : promotion_reason();
  if (reason.empty() && placement_.decides_takeovers()) reason = contact_reason();
  return reason.empty() ? troubles_.warning() : reason;
}

NodeReason Advisor::promotion_reason() const {
  const std::string_view partner = config_.partner.view();
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const PoolMachine& pool = pools_[i];
    if (placement_.order(i) != ClusterOrder::promoted || pool.state() == PoolState::serving) continue;
    const std::string_view name = name_of(i);
    if (pool.takeover_refused()) {
      return {fmt::format("{} cannot be promoted here: its claim could not be written to disk", name),
              "free or repair the disk that holds state_dir"};
    }
    const PartnerPool* theirs = partner_.pool(i);
    if (partner_.responds() && theirs != nullptr && may_run(*theirs)) {
      return {
          fmt::format("{} cannot be promoted here yet: {} still holds it ({})", name, partner, text_of(theirs->state)),
          fmt::format("check crm_mon; the clone must be demoted on {} first", partner)};
    }
    const bool idle = pool.state() == PoolState::unsettled || pool.state() == PoolState::elsewhere ||
                      pool.state() == PoolState::released || pool.state() == PoolState::fencing;
    if (const auto other = placement_.overlapping_pool(i); other && idle && !partner_.responds()) {
      return {fmt::format("{} cannot be promoted here yet: {} does not answer, and may have one of its disks or "
                          "addresses in {}, because the configurations differ",
                          name, partner, name_of(*other)),
              fmt::format("restore the links to {}, or let the cluster promote {} here too", partner, name_of(*other))};
    }
    if (idle && !partner_.responds() && !placement_.order_is_proof(i)) {
      return {fmt::format("{} cannot be promoted here yet: {} is {}, does not answer, and may still be running it",
                          name, partner, heartbeat::text_of(partner_.verdict())),
              partner_.verdict() == Verdict::unknown ? std::string("start ccmd on this node")
                                                     : fmt::format("fence {} through the cluster", partner)};
    }
    return {fmt::format("{} is being promoted here and is in state {}: {}", name, text_of(pool.state()), pool.reason()),
            "see hapair why"};
  }
  return {};
}

NodeReason Advisor::takeover_reason() const {
  const std::string_view partner = config_.partner.view();
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const PoolMachine& pool = pools_[i];
    const bool retried = fence_.failing() && driver_.may_take_automatically(i) && !partner_leases_.expiry_possible(i);
    if (retried && (pool.claims() || pool.takeover_refused()) && !pool.disk_refused()) {
      return {fmt::format("{} is not taken over: fencing was not confirmed", name_of(i)),
              "repair the fence device (hapair fence test); fencing is retried automatically" + way_without_a_fence()};
    }
    if (!pool.takeover_refused()) continue;
    const bool needs_confirmation = rules_.needs_confirmation(i);
    const std::string way = out_.render(i, msg::HowToTakeOver{needs_confirmation});
    return {fmt::format("{} is not taken over: {}", name_of(i), pool.reason()),
            needs_confirmation ? "repair the cause (see hapair why), or " + way
                               : "repair the cause (see hapair why), then " + way + way_without_a_fence()};
  }
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (NodeReason reason = restraint_reason(i); !reason.empty()) return reason;
    if (pools_[i].in(PoolState::fencing) && partner_.went_down_without(i) && !fence_.in_flight()) {
      return {
          fmt::format("{} is not taken over yet: {} has shut down cleanly and may be rebooting", name_of(i), partner),
          fmt::format("wait for its boot, or run here: hapair takeover {} (this fences it)", name_of(i))};
    }
    if (NodeReason reason = uncommitted_claim_reason(i); !reason.empty()) return reason;
    if (!source_.withholds_fence(lifecycle_.last_step(), i)) continue;
    return {fmt::format("{} is not taken over: {} is silent, but Corosync {}", name_of(i), partner,
                        source_.partner_is_member() ? "still lists it as a member" : "reports no quorum for this node"),
            fmt::format("repair the links; if you know that {} is down, run here: hapair takeover {} (this fences it)",
                        partner, name_of(i))};
  }
  return {};
}

NodeReason Advisor::restraint_reason(PoolIndex pool) const {
  const std::string_view partner = config_.partner.view();
  const auto not_taken = [&](const std::string& why, std::string_view repair) -> NodeReason {
    return {fmt::format("{} is not taken over: {}", name_of(pool), why),
            fmt::format("repair {}; if you know that {} is down, run here: hapair takeover {}", repair, partner,
                        name_of(pool))};
  };
  switch (rules_.restraint(pool)) {
    case FenceRules::Restraint::none:
      break;
    case FenceRules::Restraint::never_heard:
      return {
          fmt::format("{} is not taken over: {} has not been heard, and is not proven to be off", name_of(pool),
                      partner),
          fmt::format("if {} will stay down, run here: hapair takeover {} (this fences it)", partner, name_of(pool))};
    case FenceRules::Restraint::no_clients:
      return not_taken(fmt::format("no client can reach this node, and {} may still serve them", partner),
                       "the client network");
    case FenceRules::Restraint::partner_lives:
      return {fmt::format("{} is not taken over: {} shows life on its disks", name_of(pool), partner),
              fmt::format("repair the links; if clients cannot reach {}, run here: hapair takeover {} (this fences it)",
                          partner, name_of(pool))};
    case FenceRules::Restraint::preempted:
      return not_taken(fmt::format("{} has taken this node's disks", partner), "the links");
  }
  return {};
}

// Only the expiry of the partner's lease could prove the claim, and the wait for it has not begun.
NodeReason Advisor::uncommitted_claim_reason(PoolIndex pool) const {
  const Instant now = lifecycle_.last_step();
  const bool stuck = pools_[pool].in(PoolState::fencing) && partner_.verdict() == Verdict::unreachable &&
                     now >= partner_.silence_over_at() && partner_leases_.expiry_possible(pool) &&
                     !source_.expiry_at(pool) && !source_.withholds_fence(now, pool) && !rules_.needs_fence(now, pool);
  if (!stuck) return {};
  const bool mailbox = config_.policy.lease_arbiter == LeaseArbiter::mailbox;
  return {
      fmt::format("{} is not taken over yet: {}", name_of(pool),
                  mailbox ? "its claim is not on the mailbox disks" : "this node has no quorum without its partner"),
      fmt::format("if this lasts, run {0}; or verify that {1} is powered off, then run here: hapair confirm-down {1}",
                  mailbox ? "hapair mailbox check" : "corosync-quorumtool", config_.partner.view())};
}

// Every fence device may have died with the partner.
std::string Advisor::way_without_a_fence() const {
  const bool failed = history_.last() && history_.last()->result != FenceResult::confirmed;
  if (!failed || partner_.verdict() != Verdict::unreachable) return {};
  return fmt::format(
      "; if no fence device can answer, verify that {0} is powered off, then run here: hapair confirm-down {0}",
      config_.partner.view());
}

NodeReason Advisor::contact_reason() const {
  const std::string_view partner = config_.partner.view();
  const NodeState state = status_.state();
  if (state == NodeState::isolated && partner_.verdict() == Verdict::unproven) {
    return {fmt::format("authentication of {} failed, so the pool owners cannot be determined", partner),
            "compare key_file, pair, node names and versions on both nodes; \"rejected\" in hapair status shows what "
            "differs"};
  }
  if ((state == NodeState::isolated || state == NodeState::joining) && !partner_.responds()) {
    const std::string_view first = inhibitions_.in_standby() ? "hapair standby off; then " : "";
    return {
        fmt::format("waiting for {} (currently {}) to report which pools it serves", partner,
                    heartbeat::text_of(partner_.verdict())),
        config_.policy.fences
            ? fmt::format("if {} will stay down, run: {}hapair takeover", partner, first)
            : fmt::format("if {0} is powered off and will stay down, run: {1}hapair confirm-down {0}", partner, first)};
  }
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (NodeReason reason = unserved_reason(i); !reason.empty()) return reason;
  }
  return {};
}

// The partner cannot release the pool, and this node will not take it over automatically.
NodeReason Advisor::unserved_reason(PoolIndex pool) const {
  if (!pools_[pool].in(PoolState::elsewhere, PoolState::released) ||
      inhibitions_.directed(pool, Directive::kStopped | Directive::kMaintenance)) {
    return {};
  }
  const std::string_view partner = config_.partner.view();
  const std::optional<PartnerView>& view = partner_.view();
  if (partner_.verdict() == Verdict::leaving) {
    const bool left_in_use = view && view->pools[pool].in_use;
    if (!left_in_use) return {};
    return {fmt::format("{} is not started, because it was in use on {} when hapaird stopped there", name_of(pool),
                        partner),
            fmt::format("end that use, then run on {}: systemctl start hapaird", partner)};
  }
  if (partner_.responds() || !partner_.down_at() || driver_.may_take_automatically(pool)) return {};
  const std::string way = inhibitions_.in_standby()
                              ? "run here: hapair standby off"
                              : out_.render(pool, msg::HowToTakeOver{rules_.needs_confirmation(pool)});
  return {fmt::format("{} is not taken over automatically, and {} is {}", name_of(pool), partner,
                      heartbeat::text_of(partner_.verdict())),
          fmt::format("if {} will stay down, {}", partner, way)};
}

void Advisor::log_isolation(Instant now) {
  if (!any_in(pools_, PoolState::unsettled)) {
    isolation_logged_ = false;
    return;
  }
  if (isolation_logged_ || !placement_.decides_takeovers() || status_.state() != NodeState::isolated) return;
  isolation_logged_ = true;
  std::vector<PoolIndex> unsettled;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (pools_[i].in(PoolState::unsettled)) unsettled.push_back(i);
  }
  out_.log(now, partner_.decision(), msg::WaitsForPartner{msg::list_of(config_, unsettled), node_reason()});
}

}  // namespace hapair::agent
