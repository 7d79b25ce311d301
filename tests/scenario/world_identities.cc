// Connects the physical disks to each node's engine, and stores and carries the records of the pools' storage.
#include <algorithm>

#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

constexpr Duration kIdentifyTime = milliseconds(8);
constexpr Duration kRecordSaveTime = milliseconds(5);
constexpr Duration kRecordWayTime = milliseconds(2);
// Both nodes know a pool's storage once it has been served in front of both for this long. A change that no monitor
// notices is found by the next routine look.
constexpr Duration kTimeToLearn = seconds(3);
constexpr Duration kTimeToNotice = seconds(65);
constexpr std::size_t kSlotsWithNames = 2;

agent::StorageName name_of_disk(const agent::PoolPlan& plan) {
  const std::string path = "/dev/" + plan.name.text();
  return {agent::storage_key(path), path};
}

}  // namespace

void World::name_disks() {
  for (agent::PoolIndex pool = options_.replicated_pools; options_.identifies_disks && pool < pools(); ++pool) {
    agent::PoolPlan& plan = plans_[pool];
    plan.storage = {name_of_disk(plan)};
    plan.storage_digest = plan.storage.front().key;
    for (std::size_t slot = 0; slot < kSlotsWithNames; ++slot) plan.resources[slot].storage = plan.storage;
  }
}

bool World::act_on_identity(NodeIndex node, const agent::Command& command) {
  if (const auto* look = std::get_if<agent::IdentifyStorage>(&command)) {
    schedule(kIdentifyTime, Scope::agent, node, [this, node, look = *look] { step(node, identify(node, look)); });
  } else if (const auto* save = std::get_if<agent::SaveStorageRecords>(&command)) {
    schedule(kRecordSaveTime, Scope::agent, node, [this, node, save = *save] {
      const bool fails = nodes_[node].disk_fails;
      if (!fails) nodes_[node].storage_records = save.records;
      step(node, agent::StorageRecordsSaved{save.serial, fails ? "no space left on device" : ""});
    });
  } else if (const auto* sent = std::get_if<agent::SendStorageRecords>(&command)) {
    const NodeIndex partner = 1 - node;
    if (!rail_works() || !nodes_[node].ccm || !nodes_[partner].ccm || !nodes_[partner].agent) return true;
    schedule(kRecordWayTime, Scope::agent, partner,
             [this, partner, records = sent->records] { step(partner, agent::PartnerStorageRecords{records}); });
  } else {
    return false;
  }
  return true;
}

agent::StorageIdentified World::identify(NodeIndex node, const agent::IdentifyStorage& look) const {
  agent::StorageIdentified result{look.pool, look.serial};
  if (options_.reserves(look.pool) && !reserved_disks_.reached(node)) return result;
  const bool mounted = look.served && real(node, {look.pool, 1}) != RealState::stopped;
  agent::StorageIdentity& seen = result.seen[name_of_disk(plans_[look.pool]).key];
  seen = physical_disks_.identity(mounted ? physical_disks_.opened(node, look.pool)
                                          : physical_disks_.named(node, look.pool));
  seen.mounted = mounted;
  return result;
}

bool World::opens_by_name(agent::ResourceId slot) const {
  return !plans_[slot.pool].resources[slot.resource].storage.empty();
}

void World::note_storage_knowledge() {
  if (!options_.identifies_disks) return;
  const bool joined = in_touch() && rail_works() && !nodes_[0].disk_fails && !nodes_[1].disk_fails;
  for (agent::PoolIndex pool = 0; pool < pools(); ++pool) {
    StorageKnowledge& knowledge = storage_knowledge_.at(pool);
    if (knowledge.shared) continue;
    const bool readable = reserved_disks_.reached(0) && reserved_disks_.reached(1);
    if (!joined || !readable || !served_once(pool)) knowledge.unseen_at = now_;
    knowledge.shared = now_ - knowledge.unseen_at >= (knowledge.changed_quietly ? kTimeToNotice : kTimeToLearn);
  }
}

// Not covered: a name that changes between the check and the start, or before the nodes could know better.
bool World::may_rewire(NodeIndex node, agent::PoolIndex pool) const {
  if (plans_[pool].storage.empty() || !storage_knowledge_.at(pool).shared) return false;
  return engine(node) == nullptr || (engine(node)->pool_report(pool).state != agent::PoolState::starting &&
                                     (!has_any(node, pool) || has_all(node, pool)));
}

void World::miswire(NodeIndex node, agent::PoolIndex pool, Miswiring how) {
  if (!may_rewire(node, pool) || (how == Miswiring::swapped && !may_rewire(node, 1 - pool))) return;
  physical_disks_.miswire(node, pool, how);
  fault();
}

void World::replace_mirror_member() {
  if (plans_[1].storage.empty() || !served_once(1) || !storage_knowledge_[1].shared) return;
  if (!physical_disks_.is_right(0, 1) || !physical_disks_.is_right(1, 1)) return;
  physical_disks_.replace_member();
  storage_knowledge_[1] = {.unseen_at = now_, .changed_quietly = true};
}

bool World::connect_new_disk(agent::PoolIndex pool) {
  if (!may_rewire(0, pool) || !may_rewire(1, pool) || has_any(0, pool) || has_any(1, pool)) return false;
  physical_disks_.connect_new_disk(pool);
  fault();
  return true;
}

void World::follow_storage_event(NodeIndex node, const agent::Record& record) {
  const auto pool =
      static_cast<agent::PoolIndex>(std::ranges::find(plans_, record.pool, &agent::PoolPlan::name) - plans_.begin());
  if (pool >= pools()) return;
  // A start on unreachable disks fails before any action runs.
  if (record.kind == "resource-failed" && options_.reserves(pool) && !reserved_disks_.reached(node))
    history_.on_action_failed(now_, node, pool, false);
  if (record.kind != "storage-accepted") return;
  physical_disks_.on_accepted(node, pool);
  storage_knowledge_.at(pool) = {.unseen_at = now_};
}

void World::corrupt_storage_records(NodeIndex node) {
  nodes_[node].storage_records = std::unexpected("storage cannot be used: it is damaged");
  fault();
}

bool World::sees_right_disks(NodeIndex node) const {
  return physical_disks_.is_right(node, 0) && physical_disks_.is_right(node, 1);
}

}  // namespace hapair::world
