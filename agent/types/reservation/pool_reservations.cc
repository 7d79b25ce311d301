#include "agent/types/reservation/pool_reservations.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "agent/types/reservation/life_signs.h"
#include "agent/types/reservation/taking.h"

namespace hapair::agent {
namespace {

// Unless a disk has arrived, monitors search at most this often, because a search reads every disk of the node.
constexpr Duration kSearchInterval = std::chrono::seconds(25);
// A status query this soon after a fence reuses the fence's list of disks.
constexpr Duration kStatusAfterFence = std::chrono::seconds(5);
// A partner that holds no disk causes a search at most this often during a silence.
constexpr Duration kSearchWhileSilent = std::chrono::seconds(5);

bool contains(const PoolReservations::Names& names, const std::string& name) {
  return std::ranges::count(names, name) > 0;
}

std::string both_sentences(const std::string& one, const std::string& other) {
  return one.empty() || other.empty() ? one + other : one + "; " + other;
}

}  // namespace

PoolReservations::PoolReservations(Hardware hardware, Subject subject, const std::string& run_dir, const Keyring& keys,
                                   const ReserveRules& rules)
    : hardware_(std::move(hardware)),
      subject_(std::move(subject)),
      held_(run_dir),
      taking_(run_dir, "taking-disks"),
      kept_(run_dir, "kept-disks"),
      seen_(run_dir, "partner-disks"),
      keys_(keys),
      rules_(rules) {}

Disks PoolReservations::open(const Names& names) const {
  Disks disks;
  std::ranges::transform(names, std::back_inserter(disks), hardware_.open);
  return disks;
}

// At least one disk must be held. ZFS, LVM or md decides whether a pool can run without its other discovered disks.
ReserveRules PoolReservations::rules_for(const Names& names) const {
  ReserveRules rules = rules_;
  rules.follows = !subject_.followed.empty();
  const std::size_t most = std::max<std::size_t>(names.size(), 1) - 1;
  rules.max_missing = rules.follows ? most : std::min(rules.max_missing, most);
  return rules;
}

PoolReservations::Names PoolReservations::own_disks(const std::string& title) const {
  return subject_.followed.empty() ? subject_.listed : held_.devices_of(title);
}

// After a boot, disks and their multipath maps appear one by one, so wait until a complete search repeats.
PoolDisks PoolReservations::await_disks(PoolDisks found) const {
  while (hardware_.pause()) {
    const PoolDisks before = std::exchange(found, hardware_.find(subject_.followed.begin()->second));
    if (!found.disks.empty() && found.gap.empty() && found.disks == before.disks) break;
  }
  return found;
}

ReserveAnswer PoolReservations::start(const std::string& title) {
  PoolDisks found =
      subject_.followed.empty() ? PoolDisks{subject_.listed} : hardware_.find(subject_.followed.begin()->second);
  const bool late = found.disks.empty() && !subject_.followed.empty();
  if (late) found = await_disks(std::move(found));
  if (found.disks.empty()) return {kReserveFailed, "there is no disk to reserve: " + found.gap};
  if (const auto written = rules_.preempt ? taking_.write(title, found.disks) : std::expected<void, std::string>();
      !written)
    return {kReserveFailed, written.error()};
  // The partner may have taken the pool over during a wait.
  const ReserveAnswer answer = record_and_take(title, found.disks, rules_.preempt && !late);
  taking_.remove(title);
  return {answer.code, both_sentences(answer.message, found.gap)};
}

ReserveAnswer PoolReservations::record_and_take(const std::string& title, const Names& names, bool preempt) {
  const bool was_held = !held_.devices_of(title).empty();
  const Names kept = kept_.devices_of(title);
  // Record the disks before touching any, so that they are known even if this start is killed half-way.
  if (const auto written = held_.write(title, names); !written) return {kReserveFailed, written.error()};
  kept_.remove(title);
  Disks disks = open(names);
  ReserveRules rules = rules_for(names);
  rules.preempt = preempt;
  ReserveAnswer answer = start_reservation(disks, keys_, rules);
  // Restore the records, or the partner's key on disks that this node never held would look like a preemption.
  if (answer.untouched && rules_.preempt && !was_held && (kept.empty() || kept_.write(title, kept)))
    held_.remove(title);
  return answer;
}

ReserveAnswer PoolReservations::stop(const std::string& title) {
  Names names = own_disks(title);
  if (names.empty()) names = kept_.devices_of(title);
  Disks disks = open(names);
  const bool keeps = rules_.keep || !rules_.preempt;
  if (const auto written = keeps ? kept_.write(title, names) : std::expected<void, std::string>(); !written)
    return {kReserveFailed, written.error()};
  const StopAnswer stopped = (keeps ? keep_reservation : stop_reservation)(disks, keys_, rules_for(names));
  if (!keeps) kept_.remove(title);
  // Without --keep, hapaird knows the partner's state, so this node need not remember that it may have been preempted.
  // Nor was it preempted if its start was killed before it had the disks.
  if (stopped.all_were_held || !rules_.keep || !taking_.devices_of(title).empty()) held_.remove(title);
  taking_.remove(title);
  return stopped.answer;
}

ReserveAnswer PoolReservations::monitor(const std::string& title) {
  const auto inspect_disk = [&]() -> ReserveAnswer {
    const Names names = own_disks(title);
    if (names.empty() || !kept_.devices_of(title).empty()) return {kReserveNotHeld, ""};
    Disks disks = open(names);
    ReserveAnswer inspected = monitor_reservation(disks, keys_, rules_for(names));
    inspected.unanswered &= !held_.devices_of(title).empty();
    return inspected;
  };
  ReserveAnswer answer = inspect_disk();
  const bool holds = answer.code == kReserveDone || answer.code == kReserveDegraded;
  if (holds) taking_.remove(title);  // the start may have been killed after it had taken the disks
  if (!holds || subject_.followed.empty() || !rules_.register_paths ||
      held_.age_of(title) < std::min(kSearchInterval, hardware_.since_new_disk))
    return answer;
  const std::string trouble = follow_changes(title, own_disks(title));
  answer = inspect_disk();
  if (answer.code == kReserveDone && !trouble.empty()) answer.code = kReserveDegraded;
  answer.message = both_sentences(answer.message, trouble);
  return answer;
}

// New disks come last in the record, because signs of life go to the first ones, which the partner already knows.
std::string PoolReservations::follow_changes(const std::string& title, Names held) {
  const PoolDisks found = hardware_.find(subject_.followed.begin()->second);
  std::ranges::copy_if(found.disks, std::back_inserter(held),
                       [known = held](const std::string& name) { return !contains(known, name); });
  if (const auto written = held_.write(title, held); !written) return written.error();
  Disks disks = open(found.disks);
  std::string trouble = found.gap;
  const auto results = on_each(disks, [this](ReservableDisk& disk) -> std::expected<std::string, std::string> {
    if (inspect_disk(disk, keys_).state == DiskStatus::State::held) return {};
    return take(disk, keys_, /*preempt=*/false);
  });
  for (const auto& result : results) trouble = both_sentences(trouble, result ? "" : result.error());
  if (!trouble.empty()) return trouble;
  // Compare devices, not names, because a disk may have been recorded under another name.
  const auto is_gone = [&found](const std::string& name) {
    return std::ranges::none_of(found.disks, [&name](const std::string& each) { return same_device(each, name); });
  };
  for (const std::string& name : held) {
    if (is_gone(name)) give_up(*hardware_.open(name), keys_);
  }
  std::erase_if(held, [&found](const std::string& name) { return !contains(found.disks, name); });
  const auto written = held_.write(title, held);
  return written ? "" : written.error();
}

ReserveAnswer PoolReservations::check() {
  Disks listed = open(subject_.listed);
  ReserveRules rules = rules_;
  rules.max_missing = std::min(rules.max_missing, std::max<std::size_t>(listed.size(), 1) - 1);
  ReserveAnswer answer = check_reservation(listed, keys_, rules);
  for (const auto& [title, storage] : subject_.followed) {
    const PoolDisks found = hardware_.find(storage);
    Disks disks = open(found.disks);
    const ReserveAnswer own = check_reservation(disks, keys_, rules_for(found.disks));
    const std::string message = both_sentences(own.message, found.gap);
    if (found.disks.empty() || own.code != kReserveDone) answer.code = kReserveFailed;
    if (!message.empty())
      answer.message = both_sentences(answer.message, std::string(title).append(": ").append(message));
  }
  return answer;
}

std::expected<PoolReservations::Sides, std::string> PoolReservations::sides(Duration max_age) {
  const auto taken = held_.devices();
  if (!taken) return std::unexpected(taken.error());
  Sides sides;
  for (const std::string& name : subject_.listed) (contains(*taken, name) ? sides.held : sides.others).push_back(name);
  for (const auto& [title, storage] : subject_.followed) {
    if (const Names own = held_.devices_of(title); !own.empty()) {
      std::ranges::copy(own, std::back_inserter(sides.held));
      continue;
    }
    PoolDisks found{seen_.devices_of(title)};
    if (found.disks.empty() || seen_.age_of(title) >= max_age) {
      found = hardware_.find(storage);
      (void)seen_.write(title, found.gap.empty() ? found.disks : Names());  // on failure, search again next time
    }
    std::ranges::copy(found.disks, std::back_inserter(sides.others));
    if (!found.gap.empty()) sides.gap = both_sentences(sides.gap, std::string(title).append(": ").append(found.gap));
  }
  return sides;
}

// If the disks did not answer when their pool stopped, they still count as held. The fence takes them again.
PoolReservations::Names PoolReservations::disks_to_take(const Sides& sides) const {
  Names names = sides.others;
  for (const std::string& name : kept_.devices().value_or(Names())) {
    if (contains(sides.held, name)) names.push_back(name);
  }
  return names;
}

// Fails unless all partner disks are known. Otherwise each node could take half of a mirror, and both would serve.
ReserveAnswer PoolReservations::fence() {
  const auto found = sides(Duration{});
  if (!found || !found->gap.empty()) return {kReserveFailed, found ? found->gap : found.error()};
  Disks held = open(found->held);
  Disks others = open(disks_to_take(*found));
  ReserveAnswer answer = fence_by_reservation(held, others, keys_, rules_for(found->held));
  // Renew the lists, so that the status query does not repeat the search however long the fence took.
  for (const auto& [title, storage] : subject_.followed) {
    if (answer.code == kReserveDone && held_.devices_of(title).empty())
      (void)seen_.write(title, seen_.devices_of(title));
  }
  return answer;
}

ReserveAnswer PoolReservations::fence_status() {
  const auto found = sides(kStatusAfterFence);
  if (!found || !found->gap.empty()) return {kReserveFailed, found ? found->gap : found.error()};
  Disks held = open(found->held);
  Disks others = open(disks_to_take(*found));
  if (!subject_.followed.empty()) {
    if (ReserveAnswer checked = check_reservation(others, keys_); checked.code != kReserveDone) return checked;
  }
  return status_of_fence(held, others, keys_, rules_for(found->held));
}

ReserveAnswer PoolReservations::pulse() {
  const auto records = held_.all();
  if (!records) return {kReserveFailed, records.error()};
  // This is read second, because a start writes it first.
  const auto taking = taking_.all();
  if (!taking) return {kReserveFailed, taking.error()};
  std::vector<RecordedPool> pools;
  for (const Names& names : *records) pools.push_back({open(names), std::ranges::count(*taking, names) > 0});
  return give_sign(pools, keys_);
}

// If the partner holds none of the remembered disks, it may have replaced them.
ReserveAnswer PoolReservations::listen() {
  const ReserveAnswer answer = read_partner_signs(Duration::max());
  return answer.message.empty() && !subject_.followed.empty() ? read_partner_signs(kSearchWhileSilent) : answer;
}

ReserveAnswer PoolReservations::test_writes(const std::function<Pause()>& new_pause) {
  const PoolDisks found =
      subject_.followed.empty() ? PoolDisks{subject_.listed} : hardware_.find(subject_.followed.begin()->second);
  if (!found.gap.empty()) return {kReserveFailed, found.gap};
  Disks disks = open(found.disks);
  return agent::test_writes(disks, keys_, new_pause);
}

ReserveAnswer PoolReservations::test_preempt(const std::string& title, const Pause& pause) {
  Disks disks = open(own_disks(title));
  while (pause()) preempt_trial_keys(disks, keys_);
  return {kReserveDone, ""};
}

ReserveAnswer PoolReservations::read_partner_signs(Duration max_age) {
  const auto found = sides(max_age);
  if (!found || (found->others.empty() && !found->gap.empty())) return {kReserveFailed, ""};
  Disks others = open(found->others);
  const ReserveAnswer answer = read_signs(others, keys_);
  return {answer.code == kReserveDone && !found->gap.empty() ? kReserveDegraded : answer.code, answer.message};
}

}  // namespace hapair::agent
