#include "agent/core/flow/storage_keeper.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/core/messages/storage_messages.h"
#include "agent/core/ownership/storage_proof.h"
#include "ccm/base/field_hash.h"

namespace hapair::agent {
namespace {

constexpr Duration kLookTimeout = std::chrono::seconds(40);
constexpr Duration kHurriedPause = std::chrono::seconds(1);

StorageMap identifiable_in(StorageMap seen) {
  std::erase_if(seen, [](const auto& entry) { return filter_bits(entry.second) == 0; });
  for (auto& [key, identity] : seen) identity.mounted = false;
  return seen;
}

}  // namespace

void StorageKeeper::look(Instant now, PoolIndex pool, bool for_start, Duration timeout) {
  const bool served = !for_start && view_.pools[pool].in(PoolState::serving);
  entries_[pool].hurried = false;
  const std::uint64_t serial =
      sightings_[pool].begin({now, view_.config.pools[pool].storage_digest, served, records_.summary(pool).digest});
  out_.send(IdentifyStorage{pool, serial, served, for_start, timeout});
}

void StorageKeeper::accept(Instant now, PoolIndex pool, std::uint64_t decision) {
  entries_[pool].accepting = decision;
  look(now, pool, true, kLookTimeout);
}

void StorageKeeper::on_identified(Instant now, const StorageIdentified& result) {
  const PoolIndex pool = result.pool;
  if (pool >= sightings_.size() || !sightings_[pool].finish(now, result)) return;
  const StorageSighting::Look& look = *sightings_[pool].last();
  if (look.names != view_.config.pools[pool].storage_digest) return;
  if (const auto decision = std::exchange(entries_[pool].accepting, std::nullopt)) {
    const std::string problem = accept_problem(pool, look);
    if (problem.empty()) records_.put(pool, accepted(pool, look.seen), true);
    out_.log(now, pool, *decision, msg::AcceptEnded{problem, heartbeat::answers(view_.partner.verdict())});
  } else if (look.record != records_.summary(pool).digest) {
    return;
  } else if (look.served && view_.pools[pool].in(PoolState::serving) && look.problem.empty()) {
    learn(pool, look.seen);
  }
  compare(now, pool, look.seen);
}

std::string StorageKeeper::accept_problem(PoolIndex pool, const StorageSighting::Look& look) const {
  if (look.seen.empty())
    return out_.render(pool, msg::CannotAccept{msg::CannotAccept::Cause::nothing_found, look.problem});
  for (const StorageName& name : view_.config.pools[pool].storage) {
    const StorageIdentity* seen = identity_in(look.seen, name.key);
    std::optional<StorageRefusal> refusal = compare_storage(name, nullptr, seen);
    // Two stopped pools may exchange their disks. Neither starts until both are accepted.
    const auto other = seen == nullptr ? std::nullopt : other_pool_with(view_.config, pool, *seen, records_.all());
    if (other && (view_.pools[*other].in(PoolState::serving) || view_.partner_serves(*other)))
      refusal = {StorageRefusal::Cause::other_pool, name.title, view_.config.pools[*other].name.text()};
    if (refusal) return out_.render(pool, msg::WrongStorage{*refusal}).why;
  }
  return {};
}

// A name that leads nowhere keeps its record. It may exist only during a start, which has then shown what it leads to.
StorageMap StorageKeeper::accepted(PoolIndex pool, StorageMap seen) const {
  for (const StorageName& name : view_.config.pools[pool].storage) {
    for (const StorageMap* earlier : {&entries_[pool].refused, &records_.of(pool).storage}) {
      if (const StorageIdentity* identity = identity_in(*earlier, name.key)) seen.try_emplace(name.key, *identity);
    }
  }
  return identifiable_in(std::move(seen));
}

bool StorageKeeper::names_agreed(PoolIndex pool) const {
  return view_.partner.view() && !view_.partner.configuration_differs(pool);
}

std::optional<StorageRefusal> StorageKeeper::disputed_name(PoolIndex pool, const StorageMap& seen) const {
  if (names_agreed(pool) || view_.pools[pool].in(PoolState::serving)) return std::nullopt;
  return refusal_of_new_names(view_.config.pools[pool], seen, records_.of(pool).storage);
}

// Names that the pool no longer has are dropped, so that they can come back with other storage.
void StorageKeeper::learn(PoolIndex pool, const StorageMap& seen) {
  const StorageMap& recorded = records_.of(pool).storage;
  StorageMap next;
  for (const StorageName& name : view_.config.pools[pool].storage) {
    const StorageIdentity* before = identity_in(recorded, name.key);
    const StorageIdentity* found = identity_in(seen, name.key);
    if (before != nullptr) {
      next[name.key] = found == nullptr ? *before : updated_identity(*before, *found);
    } else if (found != nullptr && !compare_storage(name, nullptr, found) &&
               !other_pool_with(view_.config, pool, *found, records_.all())) {
      next[name.key] = *found;
    }
  }
  next = identifiable_in(std::move(next));
  if (next != recorded || records_.needs_new_revision(pool)) records_.put(pool, std::move(next), false);
}

void StorageKeeper::compare(Instant now, PoolIndex pool, const StorageMap& seen) {
  using Cause = StorageRefusal::Cause;
  std::optional<StorageRefusal> first;
  std::vector<StorageKey> foreign;
  for (const StorageName& name : view_.config.pools[pool].storage) {
    const auto proof = StorageProof::from_record(view_.config, pool, std::span(&name, 1), seen, records_.all());
    if (proof && seen.contains(name.key)) entries_[pool].refused.erase(name.key);
    if (proof || proof.error().cause == Cause::missing) continue;
    entries_[pool].refused[name.key] = seen.at(name.key);
    if (!proof.error().may_pass()) foreign.push_back(name.key);
    if (!first) first = proof.error();
  }
  if (!first) first = disputed_name(pool, seen);
  if (!first && records_.of(pool).lost) first = {Cause::record_lost};
  entries_[pool].compared = basis(pool);
  entries_[pool].compared_record = records_.summary(pool).digest;
  driver_.set_foreign_storage(pool, std::move(foreign));
  const std::optional<StorageRefusal> before = std::exchange(sightings_[pool].refusal, first);
  if (before.has_value() == first.has_value() && (!first || first->cause == before->cause)) return;
  out_.log(now, pool, 0, msg::StorageCompared{first ? &*first : nullptr});
  if (!first && !view_.pools[pool].disk_refused()) driver_.clear_failure(pool);
}

void StorageKeeper::on_partner_records(const StorageRecordSet& records) {
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (const auto theirs = records.find(view_.config.pools[i].name); theirs != records.end())
      records_.take_from_partner(i, theirs->second, view_.pools[i].in(PoolState::serving));
  }
}

void StorageKeeper::on_action_done(const ActionDone& done) {
  const auto& [pool, resource] = done.resource;
  if (pool >= view_.pools.size() || !view_.pools[pool].in(PoolState::serving)) return;
  const PoolSequence& sequence = view_.pools[pool].sequence();
  if (resource < sequence.plan().size() && !sequence.plan()[resource].storage.empty() &&
      sequence.status(resource).last.code != done.result.code)
    entries_[pool].hurried = true;
}

void StorageKeeper::on_partner_silent() {
  for (PoolIndex i = 0; view_.config.policy.fences_disks && i < view_.pools.size(); ++i)
    entries_[i].hurried |= view_.config.pools[i].reserves_disks && !view_.pools[i].held_here();
}

// Changes with everything that a comparison rests on, except a layer's members and generation. Operators change
// disks during maintenance, so its end counts too.
std::uint64_t StorageKeeper::basis(PoolIndex pool) const {
  FieldHash hash;
  hash.add_number(view_.config.pools[pool].storage_digest);
  hash.add_number(records_.summary(pool).identity);
  hash.add_number(records_.of(pool).lost ? 1 : 0);
  hash.add_number(view_.partner.configuration_differs(pool) ? 1 : 0);
  hash.add_number(view_.inhibitions.any_maintenance() || view_.inhibitions.in_maintenance(pool) ? 1 : 0);
  return hash.value();
}

std::optional<Instant> StorageKeeper::look_at(PoolIndex pool) const {
  const PoolMachine& machine = view_.pools[pool];
  const StorageSighting& sighting = sightings_[pool];
  if (view_.config.pools[pool].storage.empty() || sighting.pending() || !machine.waiting_starts().empty() ||
      view_.lifecycle.shutting_down() || machine.in(PoolState::acquiring, PoolState::starting, PoolState::stopping))
    return std::nullopt;
  const Entry& entry = entries_[pool];
  const auto& last = sighting.last();
  const bool newly_served = last && machine.in(PoolState::serving) && (!last->served || last->began < machine.since());
  if (!last || newly_served || entry.accepting || entry.compared != basis(pool) ||
      entry.compared_record != records_.summary(pool).digest)
    return view_.lifecycle.last_step();
  const EnginePolicy& policy = view_.config.policy;
  return last->ended + (entry.hurried ? kHurriedPause : sighting.refusal ? policy.stray_probe : policy.standby_probe);
}

void StorageKeeper::run(Instant now) {
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (view_.config.pools[i].storage.empty()) sightings_[i].refusal.reset();
    if (const auto due = look_at(i); due && now >= *due) look(now, i, false, kLookTimeout);
  }
}

void StorageKeeper::add_wakeups(Wakeup& wakeup) const {
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) wakeup.at(look_at(i));
}

// Also while the record is on its way, or the partner has yet to make one of what it serves.
bool StorageKeeper::unchecked(PoolIndex pool) const {
  if (view_.config.pools[pool].storage.empty() || view_.pools[pool].may_run()) return false;
  if (entries_[pool].compared != basis(pool)) return true;
  if (!heartbeat::answers(view_.partner.verdict()) || records_.partners(pool) == nullptr) return false;
  return records_.outdated(pool) || (records_.partners(pool)->revision == 0 && view_.partner_serves(pool) &&
                                     !view_.partner.configuration_differs(pool));
}

NodeFaults StorageKeeper::faults() const {
  NodeFaults faults;
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    if (unchecked(i)) faults.node = NodeFaults::kUnchecked;
    if (sightings_[i].refusal) faults.unready |= static_cast<std::uint16_t>(1U << i);
  }
  return faults;
}

}  // namespace hapair::agent
