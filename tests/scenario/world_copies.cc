// Connects the replicated disks to each node's engine and resources.
#include <algorithm>
#include <utility>

#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

constexpr Duration kCopyTurn = milliseconds(10);
constexpr Duration kCopyCommandTime = milliseconds(40);

}  // namespace

void World::turn_copies() {
  for (ReplicatedDisk& disk : replicated_disks_) disk.turn();
  for (const NodeIndex node : {0UL, 1UL}) tell_copies(node);
  schedule(kCopyTurn, Scope::world, 0, [this] { turn_copies(); });
}

void World::start_copies(NodeIndex node) {
  for (ReplicatedDisk& disk : replicated_disks_) disk.bring_up(node);
  nodes_[node].agent->agreed_earlier = nodes_[node].copy_agreed;
  tell_copies(node);
}

// Changes arrive in order, but sometimes later than the partner's status.
void World::tell_copies(NodeIndex node) {
  for (agent::PoolIndex pool = 0; pool < replicated_disks_.size(); ++pool) {
    int& turns = nodes_[node].turns_in_sync.at(pool);
    if (replicated_disks_[pool].in_sync() && in_touch() && rail_works()) ++turns;
    if (turns > 0 && replicated_disks_[pool].in_sync() && in_touch()) nodes_[node].balloted_alone.at(pool) = false;
    if (!replicated_disks_[pool].current(node) || replicated_disks_[pool].sole(1 - node)) turns = 0;
  }
  Agent* own = nodes_[node].agent.get();
  for (agent::PoolIndex pool = 0; own != nullptr && pool < replicated_disks_.size(); ++pool) {
    agent::CopySeen seen = replicated_disks_[pool].seen(node);
    seen.agreed_earlier = own->agreed_earlier.at(pool).agreed;
    seen.witness_earlier = own->agreed_earlier.at(pool).witness;
    const bool first = !own->told_copies.contains(pool);
    if (std::exchange(own->told_copies[pool], seen) == seen && !first) continue;
    own->copies_told_at = std::max(own->copies_told_at, first ? now_ : now_ + vary(kCopyTurn));
    schedule(own->copies_told_at - now_, Scope::agent, node, [this, node, seen] { step(node, seen); });
  }
}

bool World::act_on_copy(NodeIndex node, const agent::Command& command) {
  const auto later = [&](std::function<void()> run) {
    schedule(vary(kCopyCommandTime), Scope::agent, node, std::move(run));
  };
  if (const auto* outdate = std::get_if<agent::OutdateCopy>(&command)) {
    later([this, node, pool = outdate->pool] {
      const agent::CopyOutdated done{pool, replicated_disks_[pool].outdate(node) ? "" : "the copy is in use"};
      schedule(vary(kCopyCommandTime), Scope::agent, node, [this, node, done] { step(node, done); });
    });
  } else if (const auto* store = std::get_if<agent::StoreAgreement>(&command)) {
    nodes_[node].copy_agreed.at(store->pool) = *store;
  } else if (const auto* drop = std::get_if<agent::DropLink>(&command)) {
    later([this, node, pool = drop->pool] { replicated_disks_[pool].drop_link(node); });
  } else if (const auto* answer = std::get_if<agent::AnswerHold>(&command)) {
    replicated_disks_[answer->pool].answer(node, *answer);
  } else {
    return false;
  }
  return true;
}

void World::wait_for_copy(NodeIndex node, const agent::RunResource& action, Instant deadline,
                          const std::function<void(bool hung)>& done) {
  ReplicatedDisk& disk = replicated_disks_[action.resource.pool];
  bool waits = false;
  if (action.resource.resource == 1) {  // the file system
    waits = disk.blocks_io(node) && real(node, action.resource) != RealState::stopped;
  } else if (action.resource.resource == 0 && action.action == agent::ResourceAction::stop) {
    disk.demote(node);
  } else if (action.resource.resource == 0 && action.action == agent::ResourceAction::start) {
    const std::optional<bool> promoted = disk.promote(node);
    if (promoted == false) return done(true);
    waits = !promoted;
  }
  if (!waits || now_ >= deadline) return done(waits);
  schedule(kCopyTurn, Scope::node, node, [this, node, action, deadline, done, life = nodes_[node].agent_life] {
    if (nodes_[node].agent_life == life) wait_for_copy(node, action, deadline, done);
  });
}

// Without the partner's report, the end of a resynchronization is not certain.
bool World::copy_known_current(NodeIndex node, agent::PoolIndex pool) const {
  const ReplicatedDisk& disk = replicated_disks_[pool];
  // The partner may have written alone if this node cannot read the witness, or if that shows a ballot of the partner.
  const bool doubted = options_.policy.lease_arbiter == agent::LeaseArbiter::mailbox && !disk.in_sync() &&
                       !disk.sole(node) && engine(node) != nullptr && !engine(node)->pool_report(pool).copy_eligible;
  if (doubted && (!disk_answers(node, 0) || nodes_[1 - node].balloted_alone.at(pool))) return false;
  return disk.current(node) && (disk.sole(node) || nodes_[node].turns_in_sync.at(pool) >= seconds(2) / kCopyTurn);
}

// Whether that node's copy may be written to, once hapair has done what it can. A sufficient condition.
bool World::copy_allows(NodeIndex node, agent::PoolIndex pool) const {
  if (pool >= replicated_disks_.size()) return true;
  const ReplicatedDisk& disk = replicated_disks_[pool];
  const NodeIndex other = 1 - node;
  if (!disk.current(node)) return false;
  if (disk.sole(node) || (cooperates(other) && rail_works())) return true;
  if (!copy_known_current(node, pool)) return false;
  if (disk.in_sync()) return true;
  if (!powered(other) && engine(node)->pool_report(pool).witnessed && disk_answers(node, 0) && bad_writes_ == 0)
    return true;
  return (!powered(other) || paused(other)) && can_fence(node, pool) && carrier(node);
}

}  // namespace hapair::world
