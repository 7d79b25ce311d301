#include "agent/core/status/node_status.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <string_view>

#include "agent/core/model/transitions.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

NodeStatus::NodeStatus(const EngineConfig& config, const Lifecycle& lifecycle, const OwnershipStore& store,
                       const InhibitionSet& inhibitions, const PartnerTracker& partner,
                       const PartnerOwnership& ownership, const Pools& pools, const LeaseBasis& basis,
                       const PartnerLeases& partner_leases, const LeaseSource& source, const LeaseManager& leases,
                       const FenceCoordinator& fence, const Placement& placement, const PlannedMoves& moves,
                       const Evacuation& evacuation, const ClientNetwork& network)
    : config_(config),
      lifecycle_(lifecycle),
      store_(store),
      inhibitions_(inhibitions),
      partner_(partner),
      ownership_(ownership),
      pools_(pools),
      basis_(basis),
      partner_leases_(partner_leases),
      source_(source),
      leases_(leases),
      fence_(fence),
      placement_(placement),
      moves_(moves),
      evacuation_(evacuation),
      network_(network) {}

NodeState NodeStatus::state() const {
  if (lifecycle_.offline()) return NodeState::offline;
  if (inhibitions_.in_maintenance()) return NodeState::maintenance;
  bool failed = false, unsettled = false, taking = false, giving = false, joining = false;
  bool serves_own = false, serves_other = false, waits = false;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const PoolMachine& pool = pools_[i];
    const ClusterOrder order = placement_.order(i);
    const bool starts = pool.in(PoolState::acquiring, PoolState::starting);
    failed |= pool.in(PoolState::failed) || pool.failed_here();
    if (inhibitions_.stopped(i) && pool.in(PoolState::unsettled, PoolState::elsewhere)) continue;
    unsettled |= pool.in(PoolState::unsettled) && order != ClusterOrder::demoted;
    taking |= pool.in(PoolState::requesting) || pool.claims() || (starts && !pool.at_home());
    giving |= pool.in(PoolState::stopping, PoolState::releasing) ||
              (pool.in(PoolState::released) && order == ClusterOrder::none);
    joining |= pool.in(PoolState::probing, PoolState::asking) || starts;
    (inhibitions_.prefers_here(i) ? serves_own : serves_other) |= pool.in(PoolState::serving);
    waits |= pool.in(PoolState::elsewhere) && inhibitions_.prefers_here(i) && order == ClusterOrder::none &&
             !inhibitions_.in_standby();
  }
  if (failed) return NodeState::failed;
  if (unsettled) {
    const Verdict verdict = partner_.verdict();
    const bool cut_off =
        verdict == Verdict::unreachable || verdict == Verdict::unproven || verdict == Verdict::interconnect_lost;
    return cut_off ? NodeState::isolated : NodeState::joining;
  }
  if (taking) return NodeState::taking_over;
  if (giving) return NodeState::giving_back;
  if (joining) return NodeState::joining;
  if (serves_other) return NodeState::serving_both;
  if (waits) return NodeState::waiting_for_giveback;
  return serves_own ? NodeState::serving : NodeState::standby;
}

ccm::BootPhase NodeStatus::phase() const {
  if (lifecycle_.shutting_down() && inhibitions_.hands_over()) return ccm::BootPhase::storage_stopping;
  if (any_in(pools_, PoolState::serving)) return ccm::BootPhase::storage_active;
  if (any_in(pools_, PoolState::acquiring, PoolState::starting, PoolState::asking))
    return ccm::BootPhase::storage_starting;
  if (any_in(pools_, PoolState::elsewhere) &&
      !any_in(pools_, PoolState::probing, PoolState::unsettled, PoolState::stopping)) {
    return ccm::BootPhase::awaiting_giveback;
  }
  return ccm::BootPhase::unknown;
}

PublishedView NodeStatus::published(Instant now) const {
  PublishedView view;
  view.node_state = state();
  view.leaving = lifecycle_.shutting_down();
  view.keeps_pools = view.leaving && !inhibitions_.hands_over();
  view.evacuating = evacuation_.active();
  view.no_takeover = !config_.policy.automatic_takeover || inhibitions_.get(Inhibited::takeover).on;
  view.fences_on_request = config_.policy.fences;
  view.maintenance_left_s = view.node_state == NodeState::maintenance ? inhibitions_.maintenance_left_s(now) : 0;
  view.lease_over = basis_.lease_over();
  view.fence_timing = fence_timing(config_.policy);
  view.fence_targets = config_.policy.fence_targets;
  view.mailbox = basis_.digest();
  // The partner takes a published directive as stored. If the disk fails, it must learn the directive anyway.
  const DurableState& directives = store_.failing() ? store_.wanted() : store_.durable();
  view.standby = directives.standby;
  view.pools.reserve(pools_.size());
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const PoolMachine& pool = pools_[i];
    const PoolDurable& record = store_.durable(i);
    PublishedPool& entry = view.pools.emplace_back();
    entry.name = config_.pools[i].name;
    entry.epoch = record.epoch;
    entry.claim = record.claim;
    entry.owner = record.owner == config_.self      ? PoolOwner::publisher
                  : record.owner == config_.partner ? PoolOwner::reader
                                                    : PoolOwner::nobody;
    entry.state = pool.state();
    // An offer is withdrawn the moment this node asks for the pool itself.
    entry.released = record.released && pool.in(PoolState::released);
    if (pool.in(PoolState::asking)) entry.request = PoolRequest::answer;
    if (pool.in(PoolState::requesting))
      entry.request = pool.overrides_vetoes() ? PoolRequest::hand_over_now : PoolRequest::hand_over;
    // A node that cannot write its record cannot take a pool either.
    entry.failed_here = pool.failed_here() || store_.failing();
    entry.wants_fence = evacuation_.complete && std::ranges::count(evacuation_.stuck, i) > 0;
    entry.wants_fence |= std::ranges::count(evacuation_.abandoned, i) > 0;
    entry.vetoes = moves_.request_vetoed(i) || entry.wants_fence ||
                   (pool.in(PoolState::elsewhere) && store_.wanted(i).resets.count == ResetRecord::kLimit);
    entry.network = network_.faults(i);
    entry.directive = directives.pools[i].directive;
    entry.unsynced = directives.pools[i].unsynced;
    entry.digest = config_.pools[i].digest;
    entry.usage_digest = config_.pools[i].usage_digest;
    entry.leased = leases_.offered(i) && record.leased && store_.wanted(i).leased;
    entry.unleased = leases_.cancelling(i);
    entry.in_use = pool.used_by_others();
    if (entry.in_use || pool.storage().pending(StorageCheck::Purpose::consent)) withhold_consent(i, entry);
    entry.armed = store_.in_any_version(i, [](const PoolDurable& version) { return version.armed.value() != 0; });
  }
  return view;
}

// No release takes `probing` as consent. A partner that runs the pool needs none, and must still be able to cancel its
// lease and to move the pool here.
void NodeStatus::withhold_consent(PoolIndex pool, PublishedPool& entry) const {
  entry.released = false;
  const PartnerPool* theirs = partner_.pool(pool);
  if (theirs != nullptr && may_run(*theirs) && !inhibitions_.stopped(pool)) return;
  if (holds_nothing({.epoch = entry.epoch, .claim = entry.claim, .owner = entry.owner, .state = entry.state}))
    entry.state = PoolState::probing;
}

// Without the partner's status, only an owner that has never given the pool up knows. Even it does not if the partner
// can take a pool from a running node: by lease, by the cluster's order or by its reserved disks.
bool NodeStatus::may_run_on_partner(PoolIndex pool) const {
  if (partner_.proven_down()) return false;
  if (partner_.responds() && partner_.view()) return may_run(*partner_.pool(pool));
  const PoolDurable& record = store_.wanted(pool);
  const bool can_be_taken = config_.policy.lease_arbiter != LeaseArbiter::none || config_.policy.cluster_decides ||
                            config_.pools[pool].reserves_disks;
  return can_be_taken || record.owner != config_.self || record.released || record.earlier_boot ||
         !pools_[pool].stopped_as_owner();
}

PoolReport NodeStatus::pool_report(PoolIndex index) const {
  const PoolMachine& pool = pools_[index];
  const PoolDurable& record = store_.durable(index);
  const PartnerPool* theirs = partner_.responds() ? partner_.pool(index) : nullptr;
  return {.state = pool.state(),
          .since = pool.since(),
          .owner = record.owner,
          .epoch = record.epoch,
          .claim = record.claim,
          .reason = reason_of(index),
          .partner_state = theirs == nullptr
                               ? std::nullopt
                               : std::optional(partner_.lacks(index) ? PoolState::unsettled : theirs->state),
          .failed_here = pool.failed_here(),
          .retry_due = pool.failed_here() && !pool.disk_refused() && placement_.decides_takeovers()
                           ? std::optional(pool.failures().retry_at())
                           : std::nullopt,
          .network_problem = network_.problem(index),
          .giveback_due = moves_.vetoed(index) ? std::nullopt : moves_.giveback_at(index),
          .leased = store_.leased(index),
          .lease_over = leases_.end_of(index),
          .armed = partner_leases_.expiry_possible(index),
          .expiry = source_.expiry_at(index),
          .ordered = placement_.order(index) == ClusterOrder::promoted,
          .may_be_held = store_.doubtful() || store_.in_any_version(index, std::mem_fn(&PoolDurable::held)),
          .highest = ownership_.known_epoch(index),
          .stopped = inhibitions_.stopped(index),
          .maintenance = inhibitions_.directed(index, Directive::kMaintenance),
          .pinned_to = inhibitions_.pinned_to(index),
          .directive_stored = record.directive == store_.wanted(index).directive &&
                              (theirs == nullptr || !theirs->digest || theirs->directive == record.directive),
          .differs = theirs != nullptr && partner_.configuration_differs(index),
          .holder = pool.in(PoolState::serving) ? "" : pool.storage().holder(),
          .checking_storage = pool.storage().pending() && !pool.storage().pending(StorageCheck::Purpose::routine),
          .in_use_on_partner = theirs != nullptr && theirs->in_use,
          .may_run_on_partner = may_run_on_partner(index),
          .resets_used_up = !store_.wanted(index).resets.allows_another()};
}

// The last transition says what was true then. The partner may have lost the pool since.
std::string NodeStatus::reason_of(PoolIndex index) const {
  const PoolMachine& pool = pools_[index];
  const PartnerPool* reported = partner_.pool(index);
  if (inhibitions_.stopped(index) && pool.in(PoolState::unsettled, PoolState::elsewhere) &&
      (reported == nullptr || !may_run(*reported)))
    return "stopped by an operator";
  if (pool.in(PoolState::asking) && reported != nullptr && reported->in_use)
    return fmt::format("{} has it in use without hapair", config_.partner.view());
  if (!pool.in(PoolState::elsewhere) || pool.takeover_refused()) return pool.reason();
  const std::string_view partner = config_.partner.view();
  const PartnerPool* theirs = partner_.responds() ? partner_.pool(index) : nullptr;
  if (theirs == nullptr) {
    return fmt::format("not known to be served: no current report from {} ({})", partner,
                       heartbeat::text_of(partner_.verdict()));
  }
  if (!may_run(*theirs)) {
    return fmt::format("neither node serves it{}",
                       theirs->failed_there ? fmt::format("; it failed on {}", partner) : "");
  }
  if (theirs->state != PoolState::serving) return fmt::format("its state on {} is {}", partner, text_of(theirs->state));
  return pool.reason();
}

bool NodeStatus::standby_stored() const {
  const StandbyDirectives& stored = store_.durable().standby;
  const std::optional<PartnerView>& theirs = partner_.view();
  const bool unheard = !partner_.responds() || !theirs || !theirs->extended;
  return stored == store_.wanted().standby &&
         (unheard || theirs->standby == StandbyDirectives{stored.partner, stored.own});
}

std::string NodeStatus::under_way() const {
  if (fence_.in_flight()) return fmt::format("{} is being fenced", config_.partner.view());
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const PoolMachine& pool = pools_[i];
    const std::string_view name = config_.pools[i].name.view();
    if (pool.in(PoolState::fencing) && pool.claim().fence_failed) continue;  // the devices may need a correction
    if (!pool.at_rest() && !pool.in(PoolState::probing, PoolState::asking, PoolState::released)) {
      return fmt::format("{} is {}", name, text_of(pool.state()));
    }
    if (moves_.pending(i)) return fmt::format("{} is about to be moved", name);
  }
  return "";
}

}  // namespace hapair::agent
