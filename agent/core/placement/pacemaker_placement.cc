#include "agent/core/placement/pacemaker_placement.h"

#include <algorithm>
#include <string>

#include "agent/core/messages/cluster_messages.h"
#include "agent/core/messages/pool_messages.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/ownership/permit.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

PacemakerPlacement::PacemakerPlacement(Outbox& out, const Lifecycle& lifecycle, const OwnershipStore& store,
                                       const PoisonState& poison, const PartnerTracker& partner,
                                       const PartnerOwnership& ownership, const Pools& pools, ClusterNotifier notifier)
    : out_(out),
      lifecycle_(lifecycle),
      store_(store),
      poison_(poison),
      partner_(partner),
      ownership_(ownership),
      pools_(pools),
      notifier_(notifier) {}

bool PacemakerPlacement::supports(OperatorCommand::Kind command) const {
  switch (command) {
    case OperatorCommand::Kind::takeover:
    case OperatorCommand::Kind::giveback:
    case OperatorCommand::Kind::confirm_down:
    case OperatorCommand::Kind::inhibit:
    case OperatorCommand::Kind::stop_pool:
    case OperatorCommand::Kind::start_pool:
    case OperatorCommand::Kind::move_pool:
    case OperatorCommand::Kind::clear_pool:
    case OperatorCommand::Kind::maintain_pool:
    case OperatorCommand::Kind::resume_pool:
    case OperatorCommand::Kind::standby_on:
    case OperatorCommand::Kind::standby_off:
    case OperatorCommand::Kind::restart_resource:
    case OperatorCommand::Kind::cleanup_resource:
      return false;
    case OperatorCommand::Kind::allow:
    case OperatorCommand::Kind::reset_record:
    case OperatorCommand::Kind::accept_storage:
    case OperatorCommand::Kind::promote:
    case OperatorCommand::Kind::demote:
      return true;
  }
  return false;
}

bool PacemakerPlacement::heeds(PoolIndex pool, PoolEvent event) const {
  // The cluster moves pools too, so an old status may no longer be true.
  if (event == PoolEvent::partner_released || event == PoolEvent::partner_holds) return partner_.responds();
  // If both nodes were promoted, the home node asks for consent first.
  if (event == PoolEvent::partner_vacant)
    return partner_.pool(pool)->state != PoolState::asking || pools_[pool].at_home();
  // If this node is promoted too, it keeps the pool until the cluster demotes it.
  return event != PoolEvent::partner_wants || !orders_[pool].promoted;
}

// Evidence that the partner's kernel still runs and may have the pool outweighs the promotion. This node then waits
// until it sees the cluster's fence, or the partner's hapaird responds.
bool PacemakerPlacement::order_is_proof(PoolIndex pool) const {
  if (partner_.responds() || overlapping_pool(pool)) return false;
  switch (partner_.verdict()) {
    case Verdict::unreachable:
    case Verdict::interconnect_lost:  // the cluster has links of its own
    case Verdict::unproven:
    case Verdict::panicked:
    case Verdict::rebooted:
      return true;
    case Verdict::unknown:  // the local ccmd is missing, so there is no evidence
    case Verdict::alive:    // it is about to respond
    case Verdict::storage_stalled:
      return false;
    case Verdict::agent_hung:
    case Verdict::hung:
    case Verdict::ccm_gone:
    case Verdict::ccm_restarted:
    case Verdict::leaving:
      return partner_was_idle(pool);
  }
  return false;
}

// A pool that was never compared is new and counts as different, unless no pool was ever compared.
bool PacemakerPlacement::usage_differs(PoolIndex pool) const {
  const bool compared = std::ranges::any_of(store_.wanted().pools, &PoolDurable::agreed_usage);
  return compared && store_.wanted(pool).agreed_usage != pools_[pool].config().pools[pool].usage_digest;
}

// A promotion covers only its own pool. If two pools differ between the nodes, a disk may have moved from one to the
// other (pool_overlap.h), so the cluster must promote both here.
std::optional<PoolIndex> PacemakerPlacement::overlapping_pool(PoolIndex pool) const {
  if (!usage_differs(pool)) return std::nullopt;
  for (PoolIndex other = 0; other < pools_.size(); ++other) {
    if (other != pool && usage_differs(other) && !orders_[other].promoted && !pools_[other].held_here()) return other;
  }
  return std::nullopt;
}

// A node publishes `acquiring` before it starts anything, so one whose last status was idle has started nothing since.
bool PacemakerPlacement::partner_was_idle(PoolIndex pool) const {
  const PartnerPool* partner = partner_.pool(pool);
  if (partner == nullptr || partner_.view()->node_state == NodeState::offline) return false;
  switch (partner->state) {
    case PoolState::unsettled:
    case PoolState::elsewhere:
    case PoolState::asking:
    case PoolState::requesting:
    case PoolState::released:
      return true;
    case PoolState::probing:
    case PoolState::claiming:
    case PoolState::fencing:
    case PoolState::acquiring:
    case PoolState::starting:
    case PoolState::serving:
    case PoolState::stopping:
    case PoolState::releasing:
    case PoolState::failed:
      return false;
  }
  return false;
}

std::optional<Trigger> PacemakerPlacement::follow_order(Instant now, PoolIndex pool, PoolWait& wait) {
  const PoolMachine& machine = pools_[pool];
  Order& order = orders_[pool];
  if (order.timeout_at && now >= *order.timeout_at) {
    order.timeout_at.reset();
    order.promoted = false;
    const std::optional<PoolIndex> other = partner_.responds() ? std::nullopt : overlapping_pool(pool);
    const std::string reason =
        other ? out_.render(pool, msg::MayOverlap{machine.config().pools[*other].name.view()}) : machine.reason();
    out_.log(now, pool, machine.decision(), msg::PromotionTimedOut{machine.state(), reason});
  }
  if (!order.promoted) {
    if (!machine.in(PoolState::asking, PoolState::requesting, PoolState::starting, PoolState::serving))
      return std::nullopt;
    return Trigger{PoolEvent::cluster_demote, machine.decision()};
  }
  if (machine.in(PoolState::fencing) && order_is_proof(pool)) {
    return Trigger{PoolEvent::cluster_vouches, machine.decision(),
                   TakeoverPermit::from_order(store_.durable(pool), heartbeat::text_of(partner_.verdict()))};
  }
  if (partner_.responds()) {
    if (const PartnerPool* theirs = partner_.pool(pool); theirs && may_run(*theirs)) wait.add(Wait::partner_demoted);
  } else if (machine.in(PoolState::unsettled, PoolState::elsewhere, PoolState::released, PoolState::fencing) &&
             !order_is_proof(pool)) {
    wait.add(overlapping_pool(pool) ? Wait::other_promoted : Wait::cluster_fence);
  }
  if (!should_request(pool)) return std::nullopt;
  return Trigger{PoolEvent::cluster_order, machine.decision()};
}

bool PacemakerPlacement::should_request(PoolIndex pool) const {
  const PoolMachine& machine = pools_[pool];
  if (!machine.in(PoolState::unsettled, PoolState::elsewhere, PoolState::released)) return false;
  if (lifecycle_.shutting_down() || machine.failures().marked() || machine.takeover_refused() || poison_.pending())
    return false;
  if (!partner_.responds()) return order_is_proof(pool);
  // Request only a pool that the partner owns on record but does not run. Its status already shows any other case.
  const PartnerPool* theirs = partner_.pool(pool);
  if (theirs == nullptr || machine.in(PoolState::unsettled)) return false;
  const bool holds = ownership_.partner_holds(pool, machine.state());
  const bool by_record = theirs->owner == PoolOwner::publisher && !theirs->released &&
                         (theirs->state == PoolState::unsettled || theirs->state == PoolState::elsewhere);
  return machine.in(PoolState::elsewhere) ? holds && by_record : !holds;
}

void PacemakerPlacement::on_transition(PoolIndex pool, const Transition& row) {
  Order& order = orders_[pool];
  // A pool that ran under the previous hapaird counts as promoted until the cluster demotes it.
  if (resumes(row)) order.promoted = !order.demoted;
  if (row.to == PoolState::stopping) order.promoted = false;
  if (row.to == PoolState::acquiring || row.to == PoolState::serving || row.to == PoolState::stopping)
    order.timeout_at.reset();
}

void PacemakerPlacement::add_wakeups(Wakeup& wakeup) const {
  wakeup.at(notifier_.report_at());
  for (const Order& order : orders_) wakeup.at(order.timeout_at);
}

}  // namespace hapair::agent
