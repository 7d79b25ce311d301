#include "agent/types/reservation/orders.h"

#include <algorithm>
#include <map>
#include <set>

#include "agent/types/reservation/ended_logins.h"
#include "agent/types/reservation/returning_paths.h"
#include "agent/types/reservation/taking.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

void append(std::string& text, const std::string& sentence) {
  if (sentence.empty()) return;
  append_item(text, sentence, "; ");
}

struct Survey {
  std::string why;  // what is wrong with any of the disks
  bool refused = false;
  std::set<const ReservableDisk*> missing;
};

Survey survey(Disks& disks, const Keyring& keys, const ReserveRules& rules) {
  Survey found;
  const auto answers = on_each(disks, [](ReservableDisk& disk) { return disk.read(); });
  for (std::size_t i = 0; i < disks.size(); ++i) {
    const auto& disk_state = answers[i];
    std::string why = disk_state ? refusal(disks[i]->name(), *disk_state, keys) : disk_state.error().text;
    if (disk_state && why.empty() && !rules.preempt) {
      why = used_by_partner(disks[i]->name(), *disk_state, keys);
      found.refused |= rules.follows && !why.empty();
    } else {
      found.refused |=
          disk_state ? !why.empty() : disk_state.error().kind == DiskProblem::Kind::wrong && !rules.follows;
    }
    if (!why.empty()) found.missing.insert(disks[i].get());
    append(found.why, why);
  }
  found.refused |= found.missing.size() > rules.max_missing;
  return found;
}

ReserveAnswer take_all(Disks& disks, const Keyring& keys, const ReserveRules& rules, const Survey& found) {
  std::string notes = found.why;
  std::string why;
  std::size_t missing = found.missing.size();
  const auto take_one = [&](ReservableDisk& disk) -> std::expected<std::string, std::string> {
    return found.missing.contains(&disk) ? std::string() : take(disk, keys, rules.preempt);
  };
  for (const auto& taken : on_each(disks, take_one)) {
    append(taken ? notes : why, taken ? *taken : taken.error());
    if (!taken) ++missing;
  }
  if (missing > rules.max_missing) return {kReserveFailed, why};
  append(notes, why);
  return {kReserveDone, notes};
}

// Describes the disks in `held` that this node has lost. Empty if no more than max_missing are lost.
std::string lost_of(Disks& held, const Keyring& keys, const ReserveRules& rules) {
  std::string lost;
  std::size_t missing = 0;
  for (const DiskStatus& disk_status :
       on_each(held, [&keys](ReservableDisk& disk) { return inspect_disk(disk, keys); })) {
    if (disk_status.state == DiskStatus::State::held) continue;
    append(lost, disk_status.message);
    missing += rules.follows && disk_status.preempted ? held.size() : 1;
  }
  return missing > rules.max_missing ? lost : "";
}

}  // namespace

ReserveAnswer start_reservation(Disks& disks, const Keyring& keys, const ReserveRules& rules) {
  const Survey found = survey(disks, keys, rules);
  if (found.refused) return {.code = kReserveFailed, .message = found.why, .untouched = true};
  ReserveAnswer answer = take_all(disks, keys, rules, found);
  for (const auto& disk : disks) append(answer.message, end_pause(*disk, keys));
  if (answer.code != kReserveDone) return answer;
  const auto refresh = [&found](ReservableDisk& disk) {
    return found.missing.contains(&disk) || disk.paused() ? std::string() : disk.refresh();
  };
  for (const auto& refreshed : on_each(disks, refresh)) {
    append(answer.message, refreshed ? *refreshed : refreshed.error());
    if (!refreshed) answer.code = kReserveFailed;
  }
  return answer;
}

StopAnswer stop_reservation(Disks& disks, const Keyring& keys, const ReserveRules& rules) {
  StopAnswer stopped{{kReserveDone, ""}, true};
  std::size_t missing = 0;
  for (const GivenUp& given : on_each(disks, [&keys](ReservableDisk& disk) { return give_up(disk, keys); })) {
    if (!given.was_held) ++missing;
    append(stopped.answer.message, given.message);
  }
  for (const auto& disk : disks) append(stopped.answer.message, end_pause(*disk, keys));
  stopped.all_were_held = missing <= rules.max_missing;
  return stopped;
}

StopAnswer keep_reservation(Disks& disks, const Keyring& keys, const ReserveRules& rules) {
  StopAnswer stopped{{kReserveDone, ""}, rules.preempt && lost_of(disks, keys, rules).empty()};
  for (const auto& disk : disks) append(stopped.answer.message, end_pause(*disk, keys));
  return stopped;
}

ReserveAnswer monitor_reservation(Disks& disks, const Keyring& keys, const ReserveRules& rules) {
  const auto monitor_one = [&](ReservableDisk& disk) {
    std::string trouble = end_pause(disk, keys);
    if (rules.register_paths) append(trouble, register_returned_paths(disk, keys));
    if (rules.register_paths) remove_ended_logins(disk, keys);
    DiskStatus disk_status = inspect_disk(disk, keys);
    append(disk_status.message, trouble);
    return disk_status;
  };
  std::string message;
  std::string lost;
  std::map<DiskStatus::State, std::size_t> counts;
  bool preempted = false;
  for (const DiskStatus& disk_status : on_each(disks, monitor_one)) {
    append(disk_status.state == DiskStatus::State::held ? message : lost, disk_status.message);
    ++counts[disk_status.state];
    preempted |= rules.follows && disk_status.preempted;
  }
  if (!preempted && counts[DiskStatus::State::held] + rules.max_missing >= disks.size()) {
    append(message, lost);
    return {message.empty() ? kReserveDone : kReserveDegraded, message};
  }
  const std::size_t unclear = counts[DiskStatus::State::unclear];
  const bool none_held = counts[DiskStatus::State::not_held] + std::min(unclear, rules.max_missing) == disks.size();
  return {.code = none_held ? kReserveNotHeld : kReserveFailed,
          .message = lost,
          .unanswered = !preempted && counts[DiskStatus::State::held] + unclear + rules.max_missing >= disks.size()};
}

ReserveAnswer check_reservation(Disks& disks, const Keyring& keys, const ReserveRules& rules) {
  Survey found = survey(disks, keys, rules);
  for (const auto& disk : disks) {
    if (!disk->read_only()) continue;
    found.refused = true;
    append(found.why, disk->name() + ": is read-only on this node (blockdev --setrw " + disk->name() +
                          ", or check the target's permissions)");
  }
  return {found.refused ? kReserveFailed : kReserveDone, found.why};
}

ReserveAnswer fence_by_reservation(Disks& held, Disks& others, const Keyring& keys, const ReserveRules& rules) {
  const std::string partner = keys.names().partner.text();
  if (const std::string lost = lost_of(held, keys, rules); !lost.empty()) {
    return {kReserveFailed, "this node was itself preempted, and must not preempt " + partner + ": " + lost};
  }
  if (others.empty()) {
    return {kReserveFailed, "this node already holds every disk, which proves nothing about " + partner};
  }
  const Survey found = survey(others, keys, {});
  if (found.refused) return {kReserveFailed, found.why};
  ReserveAnswer taken = take_all(others, keys, {}, found);
  if (taken.code != kReserveDone) return {kReserveUnclear, taken.message};
  if (const std::string lost = lost_of(held, keys, rules); !lost.empty()) {
    return {kReserveUnclear, partner + " preempted this node at the same moment: " + lost +
                                 ". Widen the gap between the two nodes' delay_ms, or remove both"};
  }
  return taken;
}

ReserveAnswer status_of_fence(Disks& held, Disks& others, const Keyring& keys, const ReserveRules& rules) {
  if (const std::string lost = lost_of(held, keys, rules); !lost.empty() || others.empty()) return {kReserveDone, lost};
  std::string message;
  const auto looks = on_each(others, [&keys](ReservableDisk& disk) -> std::string {
    const auto disk_state = disk.read();
    if (!disk_state) return disk_state.error().text;
    const TakingStep step = next_step(disk.name(), *disk_state, keys);
    if (step.kind == TakingStep::Kind::done) return "";
    return step.why.empty() ? disk.name() + ": is not held by this node alone" : step.why;
  });
  for (const std::string& one : looks) append(message, one);
  return {message.empty() ? kFenceStatusOff : kReserveDone, message};
}

}  // namespace hapair::agent
