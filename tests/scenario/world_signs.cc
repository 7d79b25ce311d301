// Connects the reserved disks and the state of the mailbox disks to each node's engine.
#include <utility>

#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

constexpr Duration kSignTime = milliseconds(20);

}  // namespace

void World::configure_signs(agent::EngineConfig& config) const {
  config.policy.fences_disks = options_.policy.fences && options_.room.wiring == Wiring::bmc_then_disks;
  config.policy.has_mailbox = options_.mailbox_beats;
  for (agent::PoolIndex pool = 0; pool < config.pools.size(); ++pool)
    config.pools[pool].reserves_disks = config.pools[pool].may_reset_node = options_.reserves(pool);
}

void World::give_sign(NodeIndex node) {
  schedule(vary(kSignTime) + reserved_disks_.sign_time(node), Scope::agent, node,
           [this, node] { step(node, reserved_disks_.give_sign(node)); });
}

void World::read_signs(NodeIndex node) {
  schedule(vary(kSignTime), Scope::agent, node, [this, node] { step(node, reserved_disks_.read_signs(node)); });
}

void World::tell_mailbox(NodeIndex node) {
  if (!options_.mailbox_beats) return;
  const Node& partner = nodes_[1 - node];
  std::size_t reached = 0;
  std::size_t shared = 0;
  std::uint64_t late = 0;
  if (nodes_[node].ccm) {
    for (const DiskBeats& beats : nodes_[node].ccm->disk_beats)
      late += beats.exchange.counters().of(ccm::BeatRefusal::late);
  }
  for (std::size_t disk = 0; disk < options_.mailbox_disks; ++disk) {
    if (disk_answers(node, disk)) ++reached;
    if (disk_answers(node, disk) && disk_answers(1 - node, disk)) ++shared;
  }
  const std::size_t half = options_.mailbox_disks / 2;
  agent::MailboxSeen seen{reached > half, shared > half && partner.ccm && !partner.paused, late};
  seen.sharing = seen.partner_heard ? agent::MailboxSeen::Sharing::shown : nodes_[node].agent->told_mailbox.sharing;
  if (std::exchange(nodes_[node].agent->told_mailbox, seen) != seen) step(node, seen);
}

// The first resource of each pool is its reservation. Returns false if the action fails.
bool World::act_on_reservation(NodeIndex node, const agent::RunResource& action) {
  const agent::PoolIndex pool = action.resource.pool;
  if (!options_.reserves(pool) || action.resource.resource != 0) return true;
  if (action.action == agent::ResourceAction::start)
    return reserved_disks_.take(node, pool, action.care == agent::DiskCare::none);
  if (action.action == agent::ResourceAction::monitor)
    return real(node, action.resource) == RealState::stopped || reserved_disks_.holds(node, pool);
  reserved_disks_.stop(node, pool, action.care);
  return true;
}

bool World::signs_agreed() const {
  return engine(0) != nullptr && engine(1) != nullptr && engine(0)->tie_break_delay() == Duration{} &&
         engine(1)->tie_break_delay() == Duration{};
}

}  // namespace hapair::world
