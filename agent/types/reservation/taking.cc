#include "agent/types/reservation/taking.h"

#include <algorithm>
#include <set>

#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

// The limit on retries. The partner may register between a read and the next command, but does not do so repeatedly.
constexpr int kRounds = 8;

void append(std::string& text, const std::string& sentence) {
  if (sentence.empty()) return;
  append_item(text, sentence, "; ");
}

bool held_by(const DiskReservations& disk_state, ReservationKey key) {
  return disk_state.reservation && disk_state.reservation->holder == key &&
         disk_state.reservation->type == kWriteExclusiveRegistrantsOnly;
}

struct Registered {
  std::size_t tried = 0;
  std::set<std::size_t> paths;
  std::string missing;  // the errors on the other paths
};

void register_next_path(ReservableDisk& disk, const Keyring& keys, Registered& registered) {
  const std::size_t path = registered.tried++;
  if (const auto sent = disk.send(path, {ReserveOutAction::register_key, {}, keys.own()})) {
    registered.paths.insert(path);
  } else {
    append(registered.missing, sent.error().text);
  }
}

// LIO refuses a path's writes once any registration of its initiator and port is removed, unless that path holds the
// reservation. So if an earlier boot has left keys, the other paths are registered only after those are gone.
Registered register_paths(ReservableDisk& disk, const Keyring& keys, const DiskReservations& before) {
  const bool has_old_keys = std::ranges::any_of(
      before.keys, [&keys](ReservationKey key) { return keys.owner_of(key) == KeyOwner::own_earlier; });
  Registered registered;
  while (registered.tried < disk.paths() && (!has_old_keys || registered.paths.empty()))
    register_next_path(disk, keys, registered);
  return registered;
}

std::string holder_text(const DiskReservations& disk_state, const Keyring& keys) {
  return disk_state.reservation ? "reserved under " + keys.title_of(disk_state.reservation->holder) : "not reserved";
}

}  // namespace

std::string refusal(const std::string& disk, const DiskReservations& disk_state, const Keyring& keys) {
  const auto foreign = [&keys](ReservationKey key) { return keys.owner_of(key) == KeyOwner::foreign; };
  // The disk could not tell the nodes apart, so a preemption would block neither.
  if (disk_state.key_of_this_host && keys.owner_of(*disk_state.key_of_this_host) == KeyOwner::partner) {
    return disk + ": both nodes have the same NVMe host ID; nothing was changed. Put a new one from uuidgen into " +
           "/etc/nvme/hostid on this node, and connect again";
  }
  std::string found;
  if (const auto key = std::ranges::find_if(disk_state.keys, foreign); key != disk_state.keys.end()) {
    found = "is registered under " + keys.title_of(*key);
  } else if (disk_state.reservation && disk_state.reservation->type != kWriteExclusiveRegistrantsOnly) {
    found = "has a reservation of type " + std::to_string(disk_state.reservation->type) + ", which hapair does not use";
  } else if (disk_state.reservation && foreign(disk_state.reservation->holder)) {
    found = "is reserved under " + keys.title_of(disk_state.reservation->holder);
  }
  if (found.empty()) return "";
  const std::string clear =
      disk_state.is_nvme ? "nvme resv-register --nrkey=1 " + disk + "; nvme resv-release --crkey=1 --rrela=1 " + disk
                         : "sg_persist --out --register-ignore --param-sark=1 " + disk +
                               "; sg_persist --out --clear --param-rk=1 " + disk;
  return disk + ": " + found +
         "; nothing was changed. Find out who uses this disk. If it is unused, clear it: " + clear;
}

TakingStep next_step(const std::string& disk, const DiskReservations& disk_state, const Keyring& keys) {
  using Kind = TakingStep::Kind;
  if (std::string why = refusal(disk, disk_state, keys); !why.empty()) return {Kind::refused, {}, std::move(why)};
  if (disk_state.count(keys.own()) == 0) {
    return {Kind::refused,
            {},
            disk + ": this node was preempted while reserving the disk; it is " + holder_text(disk_state, keys)};
  }
  if (!disk_state.reservation) return {Kind::reserve, {}, {}};
  if (disk_state.reservation->holder != keys.own()) return {Kind::preempt, disk_state.reservation->holder, {}};
  const auto other = std::ranges::find_if(disk_state.keys, [&keys](ReservationKey key) { return key != keys.own(); });
  if (other != disk_state.keys.end()) return {Kind::preempt, *other, {}};
  return {Kind::done, {}, {}};
}

std::string used_by_partner(const std::string& disk, const DiskReservations& disk_state, const Keyring& keys) {
  const auto key = std::ranges::find_if(
      disk_state.keys, [&keys](ReservationKey each) { return keys.owner_of(each) == KeyOwner::partner; });
  if (key == disk_state.keys.end()) return "";
  return disk + ": is registered under " + keys.title_of(*key) + ", so this node may have been preempted";
}

std::expected<std::string, std::string> take(ReservableDisk& disk, const Keyring& keys, bool preempt) {
  const auto before = disk.read();
  if (!before) return std::unexpected(before.error().text);
  if (std::string why = refusal(disk.name(), *before, keys); !why.empty()) return std::unexpected(std::move(why));
  if (std::string why = used_by_partner(disk.name(), *before, keys); !preempt && !why.empty())
    return std::unexpected(std::move(why));
  Registered registered = register_paths(disk, keys, *before);
  if (registered.paths.empty())
    return std::unexpected(disk.name() + ": registration failed on every path: " + registered.missing);
  std::string last;
  for (int round = 0; round < kRounds; ++round) {
    const auto disk_state = disk.read();
    if (!disk_state) return std::unexpected(disk_state.error().text);
    if (std::string why = used_by_partner(disk.name(), *disk_state, keys); !preempt && !why.empty()) {
      give_up(disk, keys);
      return std::unexpected(std::move(why));
    }
    const TakingStep step = next_step(disk.name(), *disk_state, keys);
    if (step.kind == TakingStep::Kind::done && registered.tried < disk.paths()) {
      while (registered.tried < disk.paths()) register_next_path(disk, keys, registered);
      continue;
    }
    ReserveOut command{ReserveOutAction::reserve, keys.own(), {}};
    switch (step.kind) {
      case TakingStep::Kind::done:
        disk.set_tested({registered.paths, disk_state->count(keys.own())});
        return registered.missing.empty()
                   ? std::string()
                   : disk.name() + ": reserved, but not registered on every path: " + registered.missing +
                         "; it is registered by the first monitor after it returns";
      case TakingStep::Kind::refused:
        return std::unexpected(step.why);
      case TakingStep::Kind::reserve:
        break;
      case TakingStep::Kind::preempt:
        command = {ReserveOutAction::preempt_and_abort, keys.own(), step.subject};
        break;
    }
    const auto sent = disk.send(*registered.paths.begin(), command);
    if (!sent && sent.error().kind != DiskProblem::Kind::conflict) return std::unexpected(sent.error().text);
    if (!sent) last = sent.error().text;
  }
  return std::unexpected(disk.name() + ": its reservations keep changing; another node is reserving it too" +
                         (last.empty() ? "" : ". Last: " + last));
}

std::set<std::size_t> registered_paths(const ReservableDisk& disk, std::size_t keys) {
  const TestedPaths tested = disk.tested();
  return keys < tested.keys ? std::set<std::size_t>() : tested.registered;
}

DiskStatus inspect_disk(ReservableDisk& disk, const Keyring& keys) {
  using State = DiskStatus::State;
  const auto disk_state = disk.read();
  if (!disk_state) {
    const bool absent = disk_state.error().kind == DiskProblem::Kind::absent;
    return {absent ? State::not_held : State::unclear, disk_state.error().text};
  }
  const std::size_t registered = disk_state->count(keys.own());
  const bool preempted = disk_state->reservation && keys.owner_of(disk_state->reservation->holder) == KeyOwner::partner;
  if (registered == 0) {
    return {State::not_held,
            disk.name() + ": this node is not registered; the disk is " + holder_text(*disk_state, keys), preempted};
  }
  if (!held_by(*disk_state, keys.own())) {
    return {State::shared, disk.name() + ": this node is registered, but the disk is " + holder_text(*disk_state, keys),
            preempted};
  }
  DiskStatus disk_status{State::held, ""};
  const auto other = std::ranges::find_if(disk_state->keys, [&keys](ReservationKey key) { return key != keys.own(); });
  if (other != disk_state->keys.end()) {
    append(disk_status.message, disk.name() + ": " + keys.title_of(*other) + " is also registered and can write");
  }
  const std::size_t tested = registered_paths(disk, registered).size();
  if (const std::size_t usable = tested > 0 ? tested : registered; usable < disk.paths()) {
    append(disk_status.message, disk.name() + ": registered on " + std::to_string(usable) + " of " +
                                    std::to_string(disk.paths()) +
                                    " paths; the others are registered when they return");
  }
  return disk_status;
}

GivenUp give_up(ReservableDisk& disk, const Keyring& keys) {
  GivenUp given;
  const auto before = disk.read();
  given.was_held = before && before->count(keys.own()) != 0 && held_by(*before, keys.own());
  if (before && before->count(keys.own()) == 0) return given;
  // A key that an earlier login has left behind can only be removed by preempting it.
  for (std::size_t path = 0; given.was_held && before->count(keys.own()) > disk.paths() && path < disk.paths();
       ++path) {
    if (disk.send(path, {ReserveOutAction::preempt_and_abort, keys.own(), keys.own()})) break;
  }
  for (std::size_t path = 0; path < disk.paths(); ++path) {
    const auto tell = [&](const ReserveOut& command) {
      const auto sent = disk.send(path, command);
      // A conflict means that this path is not registered, so there is nothing to release.
      if (!sent && sent.error().kind != DiskProblem::Kind::conflict) append(given.message, sent.error().text);
      return sent || sent.error().kind == DiskProblem::Kind::conflict;
    };
    if (tell({ReserveOutAction::release, keys.own(), {}})) tell({ReserveOutAction::change_key, keys.own(), {}});
    if (before && before->count(keys.spare()) > 0) tell({ReserveOutAction::change_key, keys.spare(), {}});
  }
  const auto after = disk.read();
  if (!after || after->count(keys.own()) != 0) {
    append(given.message, disk.name() + ": may still be registered under this node's key; the partner will preempt it");
  }
  return given;
}

}  // namespace hapair::agent
