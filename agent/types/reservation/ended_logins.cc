#include "agent/types/reservation/ended_logins.h"

#include <cstddef>
#include <optional>
#include <set>

#include "agent/types/reservation/taking.h"

namespace hapair::agent {
namespace {

bool is_silence(const std::expected<void, DiskProblem>& sent) {
  return !sent && sent.error().kind == DiskProblem::Kind::silent;
}

// The disk accepts RESERVE only from the holder. If an ended login holds it, any path will do.
std::optional<std::set<std::size_t>> holding_paths(ReservableDisk& disk, ReservationKey key) {
  std::set<std::size_t> holding;
  for (std::size_t path = 0; path < disk.paths(); ++path) {
    const auto sent = disk.send(path, {ReserveOutAction::reserve, key, {}});
    if (is_silence(sent)) return std::nullopt;
    if (sent) holding.insert(path);
  }
  return holding.empty() ? std::set<std::size_t>{0} : holding;
}

}  // namespace

void remove_ended_logins(ReservableDisk& disk, const Keyring& keys) {
  if (!disk.multipath() || disk.paused() || disk.tested().swept) return;
  const auto before = disk.read();
  if (!before || !before->reservation || before->reservation->holder != keys.own()) return;
  const std::size_t count = before->count(keys.own());
  if (count <= disk.paths() || registered_paths(disk, count).size() < disk.paths() || disk.has_new_path()) return;
  const auto holding = holding_paths(disk, keys.own());
  if (!holding) return;

  disk.set_tested({});
  bool all_changed = true;
  for (std::size_t path = 0; all_changed && path < disk.paths(); ++path) {
    all_changed = holding->contains(path) || disk.send(path, {ReserveOutAction::change_key, keys.own(), keys.spare()});
  }
  const bool attempted = all_changed && !disk.has_new_path() &&
                         !is_silence(disk.send(*holding->begin(), {ReserveOutAction::preempt, keys.own(), keys.own()}));
  TestedPaths tested{.swept = attempted};
  for (std::size_t path = 0; path < disk.paths(); ++path) {
    const ReservationKey present = holding->contains(path) ? keys.own() : keys.spare();
    if (disk.send(path, {ReserveOutAction::change_key, present, keys.own()})) tested.registered.insert(path);
  }
  const auto after = disk.read();
  if (!after) return;
  tested.keys = after->count(keys.own());
  disk.set_tested(tested);
}

}  // namespace hapair::agent
