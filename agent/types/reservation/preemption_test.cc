#include "agent/types/reservation/preemption_test.h"

#include "agent/types/reservation/taking.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

// These return what is wrong, or an empty text.

std::string await_preemption(ReservableDisk& disk, const Keyring& keys, const Pause& pause) {
  do {
    const auto state = disk.read();
    if (!state) return state.error().text;
    if (state->count(keys.trial()) == 0) return "";
  } while (pause());
  return disk.name() + ": " + keys.names().partner.text() + " did not preempt the trial key";
}

// Unlike register_key, change_key cannot replace the registration of a takeover that happens meanwhile.
std::string try_path(ReservableDisk& disk, std::size_t path, const Keyring& keys, const Pause& pause) {
  if (const auto sent = disk.send(path, {ReserveOutAction::change_key, {}, keys.spare()}); !sent)
    return sent.error().text;
  if (const auto written = disk.try_write(path); !written) return written.error().text + ", although it is registered";
  if (const auto sent = disk.send(path, {ReserveOutAction::change_key, keys.spare(), keys.trial()}); !sent)
    return sent.error().text;
  if (std::string why = await_preemption(disk, keys, pause); !why.empty()) return why;
  const auto written = disk.try_write(path);
  if (written) return disk.name() + ": accepts writes from a preempted node, so its reservation protects nothing";
  return written.error().kind == DiskProblem::Kind::conflict ? "" : written.error().text;
}

std::string try_disk(ReservableDisk& disk, const Keyring& keys, const std::function<Pause()>& new_pause) {
  const auto state = disk.read();
  if (!state) return state.error().text;
  if (!state->reservation || keys.owner_of(state->reservation->holder) != KeyOwner::partner)
    return disk.name() + ": is not reserved by " + keys.names().partner.text();
  for (std::size_t path = 0; path < disk.paths(); ++path) {
    std::string why = try_path(disk, path, keys, new_pause());
    if (why.empty()) continue;
    for (const ReservationKey key : {keys.spare(), keys.trial()})
      std::ignore = disk.send(path, {ReserveOutAction::change_key, key, {}});
    return why;
  }
  return "";
}

}  // namespace

ReserveAnswer test_writes(Disks& disks, const Keyring& keys, const std::function<Pause()>& new_pause) {
  if (disks.empty()) return {kReserveFailed, "no disk was found"};
  std::string problems;
  std::string tested;
  for (const auto& disk : disks) {
    if (const std::string why = try_disk(*disk, keys, new_pause); !why.empty()) append_item(problems, why, "; ");
    append_item(tested,
                disk->model() + " on " + std::to_string(disk->paths()) + (disk->paths() == 1 ? " path" : " paths"),
                "; ");
  }
  return problems.empty() ? ReserveAnswer{kReserveDone, tested} : ReserveAnswer{kReserveFailed, problems};
}

void preempt_trial_keys(Disks& disks, const Keyring& keys) {
  for (const auto& disk : disks) {
    const auto state = disk->read();
    if (!state || state->count(keys.partner_trial()) == 0) continue;
    for (std::size_t path = 0; path < disk->paths(); ++path) {
      if (disk->send(path, {ReserveOutAction::preempt_and_abort, keys.own(), keys.partner_trial()})) break;
    }
  }
}

}  // namespace hapair::agent
