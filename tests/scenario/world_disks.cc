// The shared disks, and what holds them outside the resources: a container, an agent that lies, or an operator.
#include <algorithm>

#include "agent/core/ownership/record_merge.h"
#include "tests/scenario/world.h"

namespace hapair::world {

bool World::started_on(NodeIndex node, DiskIndex disk) const {
  for (agent::PoolIndex pool = 0; pool < kAllPools; ++pool) {
    for (std::size_t slot = 0; slot <= kLunSlot; ++slot) {
      if (real(node, {pool, slot}) != RealState::stopped && configuration(node).disk_of({pool, slot}) == disk)
        return true;
    }
  }
  return false;
}

bool World::writes_to(NodeIndex node, DiskIndex disk) const {
  return nodes_[node].held_disks.at(disk) || started_on(node, disk);
}

bool World::has_holder(NodeIndex node, agent::PoolIndex pool) const {
  const Node& own = nodes_[node];
  return own.held_disks.at(pool) || (own.held_disks[kSpareDisk] && own.configuration.editions().at(pool).uses_spare());
}

void World::hold_disk(NodeIndex node, DiskIndex disk) {
  if (started_on(node, disk)) nodes_[node].held_disks.at(disk) = true;
  fault();
}

// Nothing can protect a mount that is made while the partner serves the pool, has consent to, or waits for a lease.
void World::mount_by_hand(NodeIndex node, agent::PoolIndex pool) {
  fault();
  const bool stopped = std::ranges::all_of(nodes_, [pool](const Node& each) {
    if (!each.agent) return false;
    const agent::PoolReport report = each.agent->engine.pool_report(pool);
    return report.stopped && report.directive_stored && !report.leased && !report.armed &&
           (report.state == agent::PoolState::unsettled || report.state == agent::PoolState::elsewhere);
  });
  if (stopped && !writes_to(1 - node, pool) && in_touch()) nodes_[node].held_disks.at(pool) = true;
}

// Not covered: the nodes get different files that both add the disk, and one has not seen the other's change.
bool World::gives_disk_twice_unseen(NodeIndex node, const Editions& next) const {
  const Configuration& theirs = configuration(1 - node);
  const std::optional<agent::PartnerView>& view = engine(node)->partner();
  const agent::ChangePools active = theirs.active(plans_);
  if (view && !theirs.reloading() && view->config_hash == active.shared_config_hash) return false;
  for (agent::PoolIndex there = 0; there < kAllPools; ++there) {
    if (!theirs.may_use_spare(there) || next.at(there).uses_spare()) continue;
    const bool seen =
        view && (view->reloading || (there < view->pools.size() && theirs.editions().at(there).uses_spare() &&
                                     view->pools[there].full_digests == active.pools[there].full_digests));
    if (!seen && std::ranges::any_of(next, &PoolEdition::uses_spare)) return true;
  }
  return false;
}

void World::set_agent_lies(NodeIndex node, bool lies) {
  nodes_[node].agents_lie = lies;
  if (lies) fault();
}

void World::free_disks(NodeIndex node) { nodes_[node].held_disks = {}; }

void World::check_storage(NodeIndex index, const agent::CheckStorage& check) {
  const Duration time = options_.seed == 0 ? Duration{} : vary(milliseconds(4));
  schedule(time, Scope::agent, index, [this, index, check] {
    const Node& node = nodes_[index];
    const bool held = check.for_reload ? node.held_disks[kSpareDisk] && node.configuration.drops_spare(check.pool)
                                       : has_holder(index, check.pool) ||
                                             (has_any(index, check.pool) && started_on(index, check.pool));
    const agent::StorageChecked result{check.pool, check.serial, held ? "its disk is mounted in a container" : ""};
    // The real check waits for a holder to go away.
    schedule(held ? seconds(2) : seconds(0), Scope::agent, index, [this, index, result] { step(index, result); });
  });
}

void World::back_up_record(NodeIndex node) { nodes_[node].backup = nodes_[node].disk; }

// hapaird repairs the file before its engine starts.
void World::restore_record(NodeIndex index) {
  Node& node = nodes_[index];
  const bool at_rest = node.powered && !node.agent && (!node.write_ends || now_ > *node.write_ends);
  if (!at_rest || !node.backup || !node.disk || node.disk->boot_id != node.boot_id) return;
  node.disk = node.relied_on = agent::merge_records(*node.backup, *node.disk);
}

}  // namespace hapair::world
