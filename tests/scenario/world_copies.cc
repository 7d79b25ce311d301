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
    if (replicated_disks_[pool].current(node) && !replicated_disks_[pool].in_sync() &&
        nodes_[node].copy_rebooted.at(pool))
      turns = 0;
    if (turns > 0 && replicated_disks_[pool].in_sync() && in_touch()) nodes_[node].copy_rebooted.at(pool) = false;
    if (turns > 0 && replicated_disks_[pool].in_sync() && in_touch()) nodes_[node].balloted_alone.at(pool) = false;
    if (!replicated_disks_[pool].complete(node) || replicated_disks_[pool].sole(1 - node)) turns = 0;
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
  } else if (const auto* gate = std::get_if<agent::CloseGateAt>(&command)) {
    for (agent::PoolIndex pool = 0; options_.gate && pool < kAllPools; ++pool) {
      std::optional<Instant>& closes = nodes_[node].gate.at(pool);
      closes =
          (gate->pools >> pool & 1U) == 0 ? std::nullopt : std::optional(gate->until.value_or(closes.value_or(now_)));
    }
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

void World::set_gate_fails(NodeIndex node, bool fails) {
  if (!options_.gate || !nodes_[node].powered) return;
  nodes_[node].gate_fails = fails;
  if (fails) fault();
  if (nodes_[node].agent) tell_gate(node);
}

void World::tell_gate(NodeIndex node) {
  schedule(Duration{}, Scope::agent, node, [this, node] { step(node, agent::GateSeen{!nodes_[node].gate_fails}); });
}

bool World::silenced(NodeIndex node, agent::PoolIndex pool) const {
  const std::optional<Instant>& closes = nodes_[node].gate.at(pool);
  return closes && now_ >= *closes && real(node, {pool, kLunSlot}) == RealState::stopped;
}

bool World::awaits_promotion(NodeIndex node, agent::PoolIndex pool) const {
  if (!options_.gate || pool >= replicated_disks_.size() || replicated_disks_[pool].seen(node).in_use) return false;
  for (std::size_t i = 1; i < plans_[pool].resources.size(); ++i) {
    if (real(node, {pool, i}) != RealState::stopped) return false;
  }
  return true;
}

bool World::suspended(NodeIndex node, agent::PoolIndex pool) const {
  if (awaits_promotion(node, pool) && silenced(node, pool)) return true;
  if (pool >= replicated_disks_.size() || !replicated_disks_[pool].blocks_io(node)) return false;
  if (silenced(node, pool)) return true;
  for (std::size_t i = 0; i < plans_[pool].resources.size(); ++i) {
    if (plans_[pool].resources[i].role == agent::ResourceRole::address && real(node, {pool, i}) != RealState::stopped)
      return false;
  }
  return true;
}

void World::describe_copies(NodeIndex node, agent::PoolIndex pool, Situation& situation) const {
  // Without the partner's report, the end of a resynchronization is not certain.
  const auto confirmed = [&](agent::PoolIndex each) {
    return nodes_[node].turns_in_sync.at(each) >= seconds(2) / kCopyTurn && !nodes_[1 - node].balloted_alone.at(each);
  };
  situation.arbiter_is_witness = options_.policy.lease_arbiter == agent::LeaseArbiter::mailbox;
  for (agent::PoolIndex each = 0; each < replicated_disks_.size(); ++each) {
    const ReplicatedDisk& disk = replicated_disks_[each];
    const bool usable = disk.sole(node) || (disk.current(node) && confirmed(each));
    situation.partner_may_have_only_copy |= !usable;
    if (each != pool) continue;
    situation.replicated = true;
    situation.only_current_copy = disk.sole(node);
    situation.copies_in_sync = disk.in_sync();
    situation.copy_confirmed = confirmed(each);
    situation.rebooted_since_sync = !disk.current(node);
  }
}

}  // namespace hapair::world
