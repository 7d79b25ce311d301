#include "agent/core/status/node_status.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <string_view>

#include "agent/core/messages/storage_messages.h"
#include "agent/core/model/transitions.h"
#include "agent/core/status/fence_advisor.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

namespace {

// Publishes the state `probing`, which no hapair version treats as consent. That is skipped if the partner already runs
// the pool: it needs no consent, and must still be able to cancel its lease and move the pool here.
void withhold_consent(const EngineState& view, PoolIndex pool, PublishedPool& entry) {
  entry.released = false;
  const PartnerPool* theirs = view.partner.pool(pool);
  if (theirs != nullptr && may_run(*theirs) && !view.inhibitions.stopped(pool)) return;
  if (holds_nothing({.epoch = entry.epoch, .claim = entry.claim, .owner = entry.owner, .state = entry.state}))
    entry.state = PoolState::probing;
}

// Without the partner's status, only an owner that never gave the pool up can rule this out. Even the owner cannot if
// the partner can take a pool from a running node: by lease, by Pacemaker's order or by disk reservation.
bool may_run_on_partner(const EngineState& view, PoolIndex pool) {
  if (view.partner.proof().covers(pool)) return false;
  if (view.partner.responds() && view.partner.view()) return may_run(*view.partner.pool(pool));
  if (view.pools[pool].in(PoolState::serving)) return false;  // its permit is the proof
  const bool can_be_taken = view.config.policy.lease_arbiter != LeaseArbiter::none ||
                            view.config.policy.cluster_decides || view.config.pools[pool].reserves_disks;
  return can_be_taken || !view.ownership.kept_permit(pool);
}

// The last transition's text may be stale, because the partner may have lost the pool since.
std::string reason_of(const EngineState& view, PoolIndex index) {
  const PoolMachine& pool = view.pools[index];
  const PartnerPool* reported = view.partner.pool(index);
  if (view.inhibitions.stopped(index) && pool.in(PoolState::unsettled, PoolState::elsewhere) &&
      (reported == nullptr || !may_run(*reported) || view.partner.proven_down()))
    return "stopped by an operator";
  if (pool.in(PoolState::asking) && reported != nullptr && reported->in_use)
    return fmt::format("{} has it in use without hapair", view.config.partner.view());
  if (!pool.in(PoolState::elsewhere) || pool.takeover_refused()) return pool.reason();
  const std::string_view partner = view.config.partner.view();
  const PartnerPool* theirs = view.partner.responds() ? view.partner.pool(index) : nullptr;
  if (theirs == nullptr && view.partner.proven_down())
    return fmt::format("{} is down, and it is not started here", partner);
  if (theirs == nullptr) {
    return fmt::format("not known to be served: no current report from {} ({})", partner,
                       heartbeat::text_of(view.partner.verdict()));
  }
  if (!may_run(*theirs)) {
    return fmt::format("neither node serves it{}",
                       theirs->failed_there ? fmt::format("; it failed on {}", partner) : "");
  }
  if (theirs->state != PoolState::serving) return fmt::format("its state on {} is {}", partner, text_of(theirs->state));
  return pool.reason();
}

}  // namespace

NodeState node_state(const EngineState& view) {
  if (view.lifecycle.offline()) return NodeState::offline;
  if (view.inhibitions.in_maintenance()) return NodeState::maintenance;
  bool failed = false, unsettled = false, taking = false, giving = false, joining = false;
  bool serves_own = false, serves_other = false, waits = false;
  for (PoolIndex i = 0; i < view.pools.size(); ++i) {
    const PoolMachine& pool = view.pools[i];
    const ClusterOrder order = view.placement().order(i);
    const bool starts = pool.in(PoolState::acquiring, PoolState::starting);
    failed |= pool.in(PoolState::failed) || pool.failed_here();
    if (view.inhibitions.stopped(i) && pool.in(PoolState::unsettled, PoolState::elsewhere)) continue;
    unsettled |= pool.in(PoolState::unsettled) && order != ClusterOrder::demoted;
    taking |= pool.in(PoolState::requesting) || pool.claims() || (starts && !pool.at_home());
    giving |= pool.in(PoolState::stopping, PoolState::releasing) ||
              (pool.in(PoolState::released) && order == ClusterOrder::none);
    joining |= pool.in(PoolState::probing, PoolState::asking) || starts;
    (view.inhibitions.prefers_here(i) ? serves_own : serves_other) |= pool.in(PoolState::serving);
    waits |= pool.in(PoolState::elsewhere) && view.inhibitions.prefers_here(i) && order == ClusterOrder::none &&
             !view.inhibitions.in_standby();
  }
  if (failed) return NodeState::failed;
  if (unsettled) {
    const Verdict verdict = view.partner.verdict();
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

ccm::BootPhase boot_phase(const EngineState& view) {
  if (view.lifecycle.shutting_down() && view.inhibitions.hands_over()) return ccm::BootPhase::storage_stopping;
  if (any_in(view.pools, PoolState::serving)) return ccm::BootPhase::storage_active;
  if (any_in(view.pools, PoolState::acquiring, PoolState::starting, PoolState::asking))
    return ccm::BootPhase::storage_starting;
  if (any_in(view.pools, PoolState::elsewhere) &&
      !any_in(view.pools, PoolState::probing, PoolState::unsettled, PoolState::stopping)) {
    return ccm::BootPhase::awaiting_giveback;
  }
  return ccm::BootPhase::unknown;
}

PublishedView published_view(const EngineState& view, Instant now) {
  PublishedView published;
  published.node_state = node_state(view);
  published.leaving = view.lifecycle.shutting_down();
  published.keeps_pools = published.leaving && !view.inhibitions.hands_over();
  published.evacuating = view.evacuation.active();
  published.no_takeover = !view.config.policy.automatic_takeover || view.inhibitions.get(Inhibited::takeover).on;
  published.fences_on_request = view.config.policy.fences;
  published.maintenance_left_s =
      published.node_state == NodeState::maintenance ? view.inhibitions.maintenance_left_s(now) : 0;
  const std::optional<LeaseTerms>& promised = view.store.wanted().pair.bound;
  published.lease_over = promised ? promised->over : view.basis.lease_over();
  published.lease = view.agreement.published();
  published.fence_timing = fence_timing(view.config.policy);
  published.fence_targets = view.config.policy.fence_targets;
  published.mailbox = view.basis.digest();
  // Publish only stored directives, as the partner assumes. If the disk is failing, publish the unstored ones too.
  const DurableState& directives = view.store.failing() ? view.store.wanted() : view.store.durable();
  published.standby = directives.standby;
  published.storage_saved = view.storage_records.settled();
  published.power_off_sent = view.partner.outgoing_power_off().until() > view.lifecycle.last_step();
  published.pools.reserve(view.pools.size());
  for (PoolIndex i = 0; i < view.pools.size(); ++i) {
    const PoolMachine& pool = view.pools[i];
    const PoolDurable& record = view.store.durable(i);
    PublishedPool& entry = published.pools.emplace_back();
    entry.name = view.config.pools[i].name;
    entry.epoch = record.epoch;
    entry.claim = record.claim;
    entry.owner = record.owner == view.config.self      ? PoolOwner::publisher
                  : record.owner == view.config.partner ? PoolOwner::reader
                                                        : PoolOwner::nobody;
    entry.state = pool.state();
    // An offer is withdrawn the moment this node asks for the pool itself.
    entry.released = record.released && pool.in(PoolState::released) && !view.partner.proof().covers(i);
    if (pool.in(PoolState::asking)) entry.request = PoolRequest::answer;
    if (pool.in(PoolState::requesting))
      entry.request = pool.overrides_vetoes() ? PoolRequest::hand_over_now : PoolRequest::hand_over;
    // A node that cannot write its record, or does not read the partner's offers, cannot take a pool either.
    entry.failed_here = pool.failed_here() || view.store.failing() || view.partner.too_old();
    entry.wants_fence = view.evacuation.complete && std::ranges::count(view.evacuation.stuck, i) > 0;
    entry.wants_fence |= std::ranges::count(view.evacuation.abandoned, i) > 0;
    entry.vetoes = view.moves.request_vetoed(i) || entry.wants_fence ||
                   (pool.in(PoolState::elsewhere) && view.store.wanted(i).resets.count == ResetRecord::kLimit);
    entry.network = view.network.faults(i);
    entry.directive = directives.pools[i].directive;
    entry.unsynced = directives.pools[i].unsynced;
    entry.digest = view.config.pools[i].digest;
    entry.usage_digest = view.config.pools[i].usage_digest;
    entry.full_digests = view.config.pools[i].full_digests;
    entry.ballot_epoch = view.copy_leases.decided(i);
    entry.storage = view.storage_records.summary(i);
    published.replicates |= view.copies.replicated(i);
    if (!view.partner.view() || view.partner.view()->replicates) {
      entry.copy = {view.copies.own(i).state,  view.copies.own(i).linked, view.write_holds.request(i),
                    view.outdater.answered(i), view.copies.vouches(i),    view.copies.doubted(i)};
      // DRBD reports that only a moment after the witness has allowed it.
      if (entry.copy.state == CopyState::current && view.witness.decided(i)) entry.copy.state = CopyState::sole;
      if (entry.copy.request == CopyRequest::none && view.copy_leases.awaits_acknowledgment(i))
        entry.copy.request = CopyRequest::prepare;
    }
    entry.in_use = pool.used_by_others();
    if (entry.in_use || pool.storage().pending(StorageCheck::Purpose::consent)) withhold_consent(view, i, entry);
  }
  return published;
}

PoolReport pool_report(const EngineState& view, PoolIndex index) {
  const PoolMachine& pool = view.pools[index];
  const PoolDurable& record = view.store.durable(index);
  const PartnerPool* theirs = view.partner.responds() ? view.partner.pool(index) : nullptr;
  const bool under_node_lease = view.node_lease.binds(index) && pool.held_here();
  const std::optional<StorageRefusal>& refusal = view.sightings[index].refusal;
  return {.state = pool.state(),
          .since = pool.since(),
          .owner = record.owner,
          .epoch = record.epoch,
          .claim = record.claim,
          .reason = reason_of(view, index),
          .partner_state = theirs == nullptr
                               ? std::nullopt
                               : std::optional(view.partner.lacks(index) ? PoolState::unsettled : theirs->state),
          .failed_here = pool.failed_here(),
          .failure = pool.failures().marked() ? pool.failure() : "",
          .retry_due = pool.failed_here() && !pool.disk_refused() && view.placement().decides_takeovers()
                           ? std::optional(pool.failures().retry_at())
                           : std::nullopt,
          .network_problem = view.network.problem(index),
          .giveback_due = view.moves.vetoed(index) ? std::nullopt : view.moves.giveback_at(index),
          .giveback_limit_reached = view.moves.kept_by_limit(index),
          .leased = under_node_lease,
          .lease_over = under_node_lease ? std::optional(view.node_lease.end_of(index)) : std::nullopt,
          .armed = view.partner_leases.armed() && !pool.held_here(),
          .expiry = view.source().expiry_at(index),
          .ordered = view.placement().order(index) == ClusterOrder::promoted,
          .may_be_held = view.store.doubtful() || view.store.in_any_version(index, std::mem_fn(&PoolDurable::held)),
          .highest = view.ownership.known_epoch(index),
          .stopped = view.inhibitions.stopped(index),
          .maintenance = view.inhibitions.directed(index, Directive::kMaintenance),
          .pinned_to = view.inhibitions.pinned_to(index),
          .directive_stored = record.directive == view.store.wanted(index).directive &&
                              (theirs == nullptr || !theirs->configured || theirs->directive == record.directive),
          .differs = theirs != nullptr && view.partner.configuration_differs(index),
          .holder = pool.in(PoolState::serving) ? "" : pool.storage().holder(),
          .checking_storage = pool.storage().pending() && !pool.storage().pending(StorageCheck::Purpose::routine),
          .in_use_on_partner = theirs != nullptr && theirs->in_use,
          .may_run_on_partner = may_run_on_partner(view, index),
          .resets_used_up = !view.store.wanted(index).resets.allows_another(),
          .copy = view.copies.own(index).state,
          .partner_copy = view.copies.partners(index).state,
          .partner_copy_doubted = view.copies.partner_doubted(index),
          .copy_eligible = view.copies.eligible(index),
          .writes_held = view.copies.held(index),
          .witnessed = view.witness.available(index),
          .wrong_storage = refusal ? view.out.render(index, msg::WrongStorage{*refusal}) : NodeReason()};
}

bool standby_stored(const EngineState& view) {
  const StandbyDirectives& stored = view.store.durable().standby;
  const std::optional<PartnerView>& theirs = view.partner.view();
  const bool unheard = !view.partner.responds() || !theirs;
  return stored == view.store.wanted().standby &&
         (unheard || theirs->standby == StandbyDirectives{stored.partner, stored.own});
}

std::string under_way(const EngineState& view) {
  if (view.fence.in_flight()) return fmt::format("{} is being fenced", view.config.partner.view());
  for (PoolIndex i = 0; i < view.pools.size(); ++i) {
    const PoolMachine& pool = view.pools[i];
    const std::string_view name = view.config.pools[i].name.view();
    // Allow a reload to fix the devices. The wait for the next round can be long.
    const bool needs_repair = pool.claim().fence_failed || last_fence_failed(view) || view.fence.devices_broken();
    if (pool.in(PoolState::fencing) && needs_repair) continue;
    if (!pool.at_rest() && !pool.in(PoolState::probing, PoolState::asking, PoolState::released)) {
      return fmt::format("{} is {}", name, text_of(pool.state()));
    }
    if (view.moves.pending(i)) return fmt::format("{} is about to be moved", name);
  }
  return "";
}

}  // namespace hapair::agent
