// What really is so in the world, whatever its nodes see of it: what checkers hold the nodes' deeds against.
#include <algorithm>
#include <ranges>

#include "tests/scenario/world.h"

namespace hapair::world {

bool World::sound(NodeIndex index) const {
  const Node& node = nodes_[index];
  if (!node.powered || node.paused || node.agent_hung || node.goes_down || node.wrong_key || !node.agent) return false;
  if (!node.ccm || !node.ccm->slot || node.ccm->slot->state != ccm::ClientState::registered) return false;
  const bool works = !node.ccm->storage || (!node.ccm->storage_stands && !node.ccm->storage_hangs);
  return works && !node.agent->leaves && node.phase < ccm::BootPhase::storage_stopping;
}

bool World::poison_obeyed(NodeIndex index) const {
  const std::optional<Ccm>& ccm = nodes_[index].ccm;
  return ccm && ccm->poison_taker.state() == ccm::PoisonState::stopped;
}

bool World::in_touch() const {
  const bool both_ways = network_up_ && !nodes_[0].deaf_since && !nodes_[1].deaf_since;
  return sound(0) && sound(1) && (rail_works() || (options_.network && both_ways));
}

// Nothing on the node itself stands against serving the pool.
bool World::fit(NodeIndex index, agent::PoolIndex pool) const {
  const Node& node = nodes_[index];
  const bool works = std::ranges::none_of(node.pools[pool], [](const Resource& resource) {
    return resource.missing || resource.fails != std::array<bool, 3>{} || resource.hangs != std::array<bool, 3>{};
  });
  return works && !node.agents_lie && !has_holder(index, pool) && cooperates(index) && !barred(index, pool) &&
         copy_allows(index, pool);
}

// By a directive that either node knows of.
bool World::barred(NodeIndex index, agent::PoolIndex pool) const {
  for (NodeIndex n = 0; n < kNodes; ++n) {
    if (engine(n) == nullptr) continue;
    const agent::PoolReport report = engine(n)->pool_report(pool);
    const agent::Directive standby = n == index ? engine(n)->standby().own : engine(n)->standby().partner;
    if (report.stopped || report.maintenance || standby.has(agent::Directive::kStandby)) return true;
  }
  return false;
}

bool World::could_stop(NodeIndex index, agent::PoolIndex pool) const {
  if (!cooperates(index) || !can_stop(index, pool)) return false;
  const agent::PoolReport report = engine(index)->pool_report(pool);
  const bool blocked =
      options_.on_stop_failure == agent::OnStopFailure::block && report.state == agent::PoolState::failed;
  return report.stopped && !report.maintenance && !blocked;
}

// Its hapaird runs, can write its record, and is not told to leave things alone.
bool World::cooperates(NodeIndex index) const {
  const Node& node = nodes_[index];
  // The phase is left out, because a hapaird that fails to clear it is at fault.
  const bool runs = node.powered && !node.paused && !node.agent_hung && !node.goes_down && !node.wrong_key &&
                    node.agent && !node.agent->leaves && node.ccm && !node.ccm->storage_stands && !node.starved;
  if (!runs || node.disk_fails || node.agent->engine.node_state() == agent::NodeState::offline) return false;
  return std::ranges::all_of(node.agent->engine.inhibitions(now_),
                             [](const auto& each) { return each.what == agent::Inhibited::giveback; });
}

bool World::can_fence(NodeIndex index, agent::PoolIndex for_pool) const {
  const Node& node = nodes_[index];
  // The partner is spared while it may be serving the only current copy of a pool.
  for (agent::PoolIndex pool = 0; pool < replicated_disks_.size(); ++pool) {
    if (!cooperates(1 - index) && !copy_known_current(index, pool)) return false;
  }
  // With Corosync, quorum decides who may fence.
  return room_.can_fence(index, options_.reserves(for_pool)) && options_.policy.automatic_takeover &&
         !options_.corosync && node.agent->engine.fences_left(now_) != 0U;
}

// If its first start has failed, release 0.2.0 retries without preempting.
bool World::can_reserve(NodeIndex index, agent::PoolIndex pool) const {
  if (!options_.reserves(pool)) return true;
  const bool stuck =
      options_.without_signs == index && holds(index, pool) && reserved_disks_.refuses_writes(index, pool);
  return reserved_disks_.reached(index) && !stuck;
}

bool World::can_stop(NodeIndex index, agent::PoolIndex pool) const {
  constexpr auto kStop = static_cast<std::size_t>(agent::ResourceAction::stop);
  if (nodes_[index].agents_lie || has_holder(index, pool)) return false;
  if (pool < replicated_disks_.size() && replicated_disks_[pool].blocks_io(index)) return false;
  return std::ranges::none_of(nodes_[index].pools[pool],
                              [](const Resource& resource) { return resource.fails[kStop] || resource.hangs[kStop]; });
}

// By its record, without a lease.
bool World::holds(NodeIndex index, agent::PoolIndex pool) const {
  const auto& record = nodes_[index].relied_on;
  return record && record->boot_id == nodes_[index].boot_id && record->pools[pool].held && !record->pools[pool].leased;
}

// This pool and another one have different disks on the two nodes, so a disk could be in both.
bool World::may_overlap(agent::PoolIndex pool) const {
  const Editions& one = configuration(0).editions();
  const Editions& other = configuration(1).editions();
  const auto differs = [&](agent::PoolIndex each) {
    return one.at(each).usage_digest() != other.at(each).usage_digest();
  };
  return differs(pool) && std::ranges::count_if(std::views::iota(agent::PoolIndex{0}, kAllPools), differs) > 1;
}

// These are sufficient conditions, not necessary ones.
bool World::could_serve(NodeIndex index, agent::PoolIndex pool) const {
  const NodeIndex other = 1 - index;
  const Node& partner = nodes_[other];
  // After a lying fence there may be two owners, and takeover is disabled.
  if (options_.pacemaker || fence_lied() || !fit(index, pool)) return false;
  if (!can_reserve(index, pool)) return false;
  const bool blocks = options_.on_stop_failure == agent::OnStopFailure::block;
  if (blocks && std::ranges::any_of(nodes_, [pool](const Node& node) {
        return node.agent && node.agent->engine.pool_report(pool).state == agent::PoolState::failed;
      })) {
    return false;
  }
  if (partner.powered && may_overlap(pool)) return false;
  if (holds(index, pool) && !has_any(other, pool)) return true;
  if (cooperates(other) && rail_works()) {
    // What hapair did not start is not worth a fence.
    const bool stray = std::ranges::any_of(partner.pools[pool], &Resource::stray);
    if (stray || partner.agents_lie || has_holder(other, pool)) return false;
    // No node is reset for a partner on which the disks have failed within failure_timeout_ms.
    const auto disks_failed = [&](agent::PoolIndex each) {
      return options_.reserves(each) && engine(index)->pool_report(each).failed_here;
    };
    const bool may_reset =
        !blocks && !engine(other)->pool_report(pool).resets_used_up && !disks_failed(0) && !disks_failed(1);
    return can_stop(other, pool) || (may_reset && can_fence(index, pool) && fit(index, 1 - pool));
  }
  // A node that has lost its lease may be the one that is cut off, and does not fence for that.
  const agent::PoolReport report = nodes_[index].agent->engine.pool_report(pool);
  if (report.leased && report.state == agent::PoolState::probing) return false;
  // A node that has never seen its partner waits for it, and a partner that boots or was stopped is not fenced.
  const bool agent_hangs = partner.agent_hung && partner.phase < ccm::BootPhase::shutting_down && rail_works() &&
                           partner.phase > ccm::BootPhase::awaiting_giveback && partner.ccm && !partner.wrong_key;
  return (!partner.powered || agent_hangs) && nodes_[index].agent->saw_partner && can_fence(index, pool) &&
         carrier(index);
}

bool World::operator_could_serve(agent::PoolIndex pool) const {
  if (options_.pacemaker || fence_lied()) return false;
  for (NodeIndex n = 0; n < kNodes; ++n) {
    const bool partner_yields = !powered(1 - n) || (fit(1 - n, pool) && rail_works() && !may_overlap(pool));
    if (fit(n, pool) && fit(n, 1 - pool) && can_reserve(n, pool) && can_reserve(n, 1 - pool) && partner_yields)
      return true;
  }
  return false;
}

bool World::in_service(agent::PoolIndex pool) const {
  for (NodeIndex n = 0; n < kNodes; ++n) {
    if (!has_all(n, pool) || nodes_[n].paused) continue;
    if (pool < replicated_disks_.size() && replicated_disks_[pool].blocks_io(n)) continue;
    const bool movable = options_.policy.automatic_takeover && cooperates(n) && rail_works() && can_stop(n, pool);
    if (nodes_[n].carrier || !nodes_[1 - n].carrier || !movable || !fit(1 - n, pool)) return true;
    // A node on which the disks have failed tries again only after failure_timeout_ms.
    if (options_.reserves(pool) && engine(1 - n)->pool_report(pool).failed_here) return true;
  }
  return false;
}

}  // namespace hapair::world
