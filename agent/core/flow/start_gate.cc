#include "agent/core/flow/start_gate.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/core/messages/lease_messages.h"
#include "agent/core/messages/storage_messages.h"

namespace hapair::agent {
namespace {

using Cause = StorageRefusal::Cause;

// The resources of one start share a look for this long.
constexpr Duration kLookStaysValid = std::chrono::seconds(2);
constexpr Duration kLookAgainAfter = std::chrono::milliseconds(500);
// After this long without the partner's record or its confirmation, the summaries on the status pages must do.
constexpr Duration kExchangeTime = std::chrono::seconds(5);

// Disks may appear late after a boot, so a start waits for them as long as the agents do.
Instant deadline_of(const WaitingStart& start) { return start.since + start.timeout * 3 / 4; }

bool is_in_filter(const StorageIdentity& identity, const StorageSummary& summary) {
  return (summary.filter & filter_bits(identity)) == filter_bits(identity);
}

}  // namespace

bool StartGate::run(Instant now) {
  bool moved = false;
  for (PoolIndex i = 0; i < view_.pools.size(); ++i) {
    const std::vector<WaitingStart>& waiting = view_.pools[i].waiting_starts();
    entries_[i].due.reset();
    if (waiting.empty()) entries_[i] = {};
    for (std::size_t next = 0; !moved && next < waiting.size(); ++next)
      moved = advance(now, i, WaitingStart(waiting[next]));
  }
  return moved;
}

bool StartGate::advance(Instant now, PoolIndex pool, const WaitingStart& start) {
  const ResourceId id{pool, start.resource};
  const PoolMachine& machine = view_.pools[pool];
  if (!machine.in(PoolState::starting, PoolState::serving)) {
    driver_.withdraw_start(now, id, {});
    return true;
  }
  // A reload has added what the promised lease does not cover, so the partner must cancel that first.
  if (machine.sequence().plan()[start.resource].bypasses_gate && view_.node_lease.binds(pool) &&
      view_.store.wanted().pair.bound->gated()) {
    if (waits_until(now, pool, deadline_of(start))) return false;
    driver_.withdraw_start(now, id, view_.out.render(pool, msg::LeaseProblem{msg::LeaseCause::terms_changed}));
    return true;
  }
  const bool needs_look = machine.in(PoolState::starting) || !machine.sequence().plan()[start.resource].storage.empty();
  const StorageSighting::Look* look = needs_look ? recent_look(now, pool, start) : nullptr;
  if (needs_look && look == nullptr) return false;
  const Verdict verdict = needs_look ? judge(now, pool, start, *look)
                                     : Verdict(StorageProof::from_record(view_.config, pool, {}, {}, records_.all()));
  if (verdict) {
    driver_.release_start(id, *verdict, entries_[pool].late);
    return true;
  }
  if (!verdict.error()) return false;
  const StorageRefusal& refusal = *verdict.error();
  if (refusal.may_pass() && waits_until(now, pool, deadline_of(start))) {
    const bool lacks_disk = refusal.cause == Cause::missing || refusal.cause == Cause::stale;
    entries_[pool].late |= lacks_disk;
    if (lacks_disk && !view_.sightings[pool].pending() && !waits_until(now, pool, look->ended + kLookAgainAfter))
      keeper_.look(now, pool, true, start.timeout);
    return false;
  }
  driver_.withdraw_start(now, id, view_.out.render(pool, msg::StartRefused{refusal}));
  return true;
}

const StorageSighting::Look* StartGate::recent_look(Instant now, PoolIndex pool, const WaitingStart& start) {
  const PoolMachine& machine = view_.pools[pool];
  const StorageSighting& sighting = view_.sightings[pool];
  const std::vector<StorageName>& own = machine.sequence().plan()[start.resource].storage;
  const auto is_for_start = [&](const std::optional<StorageSighting::Look>& look, Instant from) {
    return look && !look->served && look->names == view_.config.pools[pool].storage_digest && look->began >= from;
  };
  // An earlier resource may have made this one's storage appear.
  const bool starts_pool = machine.in(PoolState::starting);
  const auto& last = sighting.last();
  const auto is_seen = [&last](const StorageName& name) { return last->seen.contains(name.key); };
  const bool fits = is_for_start(last, start.since) ||
                    (starts_pool && is_for_start(last, machine.since()) && std::ranges::all_of(own, is_seen));
  if (fits && (own.empty() || now - last->ended <= kLookStaysValid)) return &*last;
  if (!is_for_start(sighting.pending(), starts_pool ? machine.since() : start.since))
    keeper_.look(now, pool, true, start.timeout);
  return nullptr;
}

// While the pool starts, nothing runs if any of its storage is wrong. Only the resource's own must be there already.
std::vector<StorageName> StartGate::names_to_check(PoolIndex pool, std::size_t resource, const StorageMap& seen) const {
  const PoolMachine& machine = view_.pools[pool];
  std::vector<StorageName> names = machine.sequence().plan()[resource].storage;
  if (!machine.in(PoolState::starting)) return names;
  std::erase_if(names, [&seen](const StorageName& name) { return seen.contains(name.key); });
  for (const StorageName& name : view_.config.pools[pool].storage) {
    if (seen.contains(name.key)) names.push_back(name);
  }
  return names;
}

StartGate::Verdict StartGate::judge(Instant now, PoolIndex pool, const WaitingStart& start,
                                    const StorageSighting::Look& look) {
  const bool rail_works = heartbeat::answers(view_.partner.verdict());
  if (rail_works && records_.partner_has_newer(pool) && waits_until(now, pool, start.since + kExchangeTime))
    return std::unexpected(std::nullopt);
  if (!look.problem.empty()) return std::unexpected(StorageRefusal{Cause::missing, "its storage", "", look.problem});
  if (records_.of(pool).lost) return std::unexpected(StorageRefusal{Cause::record_lost});
  const std::vector<StorageName> names = names_to_check(pool, start.resource, look.seen);
  const auto proof = StorageProof::from_record(view_.config, pool, names, look.seen, records_.all());
  if (!proof) return std::unexpected(proof.error());
  if (auto disputed = keeper_.disputed_name(pool, look.seen)) return std::unexpected(std::move(disputed));
  if (auto objection = partner_objection(pool, names, look.seen)) return std::unexpected(std::move(objection));
  record_new_storage(pool, names, look.seen);
  if (!records_.of(pool).untried) return *proof;
  std::optional<Instant>& since = entries_[pool].untried_since;
  since = since.value_or(now);
  const bool partner_is_told = !view_.partner.responds() || records_.partners(pool) == nullptr;
  if ((!records_.settled() || !partner_is_told) && waits_until(now, pool, *since + kExchangeTime))
    return std::unexpected(std::nullopt);
  if (partner_may_use_unseen(pool))
    return std::unexpected(StorageRefusal{Cause::unconfirmed, names.empty() ? "its storage" : names.front().title});
  records_.set_tried(pool);
  return *proof;
}

void StartGate::record_new_storage(PoolIndex pool, const std::vector<StorageName>& names, const StorageMap& seen) {
  StorageMap added;
  for (const StorageName& name : names) {
    const StorageIdentity* found = identity_in(seen, name.key);
    if (found != nullptr && filter_bits(*found) != 0 && !records_.of(pool).storage.contains(name.key))
      added[name.key] = {found->layer, 0, found->parts};
  }
  if (added.empty()) return;
  added.insert(records_.of(pool).storage.begin(), records_.of(pool).storage.end());
  records_.put(pool, std::move(added), true);
  entries_[pool].untried_since.reset();
}

// What the partner's summaries say against storage that this node's own records allow.
std::optional<StorageRefusal> StartGate::partner_objection(PoolIndex pool, const std::vector<StorageName>& names,
                                                           const StorageMap& seen) const {
  for (const StorageName& name : names) {
    const StorageIdentity* found = identity_in(seen, name.key);
    if (found == nullptr || filter_bits(*found) == 0) continue;
    if (records_.outdated(pool) && !is_in_filter(*found, *records_.partners(pool)))
      return StorageRefusal{Cause::record_outdated, name.title};
    for (PoolIndex other = 0; view_.partner.responds() && other < view_.pools.size(); ++other) {
      const StorageSummary* theirs = records_.partners(other);
      if (other != pool && theirs != nullptr && theirs->identity != records_.summary(other).identity &&
          is_in_filter(*found, *theirs))
        return StorageRefusal{Cause::unconfirmed, name.title};
    }
  }
  return std::nullopt;
}

// The partner cannot be asked, and may be starting another pool on new storage too.
bool StartGate::partner_may_use_unseen(PoolIndex pool) const {
  if (view_.partner.responds() || view_.partner.proven_down() || view_.pools[pool].taken_from_absent_partner() ||
      (view_.partner.view() && records_.partners(pool) == nullptr))
    return false;
  for (PoolIndex other = 0; other < view_.pools.size(); ++other) {
    if (!view_.config.pools[other].storage.empty() && !view_.pools[other].held_here()) return true;
  }
  return false;
}

bool StartGate::waits_until(Instant now, PoolIndex pool, Instant end) {
  if (now >= end) return false;
  std::optional<Instant>& due = entries_[pool].due;
  due = std::min(due.value_or(end), end);
  return true;
}

void StartGate::add_wakeups(Wakeup& wakeup) const {
  for (const Entry& entry : entries_) wakeup.at(entry.due);
}

}  // namespace hapair::agent
