#include "agent/types/reservation/returning_paths.h"

#include <cstddef>
#include <vector>

#include "agent/types/reservation/taking.h"

namespace hapair::agent {

namespace {

// This command changes no key on a registered path, and is refused on any other. It counts as a sign of life, so a
// path is tested only once.
std::expected<void, DiskProblem> test_path(ReservableDisk& disk, std::size_t path, ReservationKey key) {
  return disk.send(path, {ReserveOutAction::change_key, key, key});
}

bool is_refusal(const std::expected<void, DiskProblem>& sent) {
  return !sent && sent.error().kind == DiskProblem::Kind::conflict;
}

// How often the disk lists the key; zero unless that key holds the reservation.
std::size_t keys_of_holder(ReservableDisk& disk, ReservationKey key) {
  const auto state = disk.read();
  return state && state->reservation && state->reservation->holder == key ? state->count(key) : 0;
}

}  // namespace

std::string register_returned_paths(ReservableDisk& disk, const Keyring& keys) {
  const std::size_t count = disk.multipath() && !disk.paused() ? keys_of_holder(disk, keys.own()) : 0;
  if (count == 0) return {};
  TestedPaths tested{registered_paths(disk, count), count};
  if (tested.registered.size() == disk.paths()) return {};
  std::vector<std::size_t> returned;
  for (std::size_t path = 0; path < disk.paths(); ++path) {
    if (tested.registered.contains(path)) continue;
    const auto sent = test_path(disk, path, keys.own());
    if (sent) tested.registered.insert(path);
    if (is_refusal(sent)) returned.push_back(path);
  }
  disk.set_tested(tested);
  if (returned.empty()) return {};
  if (const auto paused = disk.set_paused(true); !paused) return paused.error().text;
  // If a registration fails, the next monitor retries it.
  for (const std::size_t path : returned) {
    if (disk.send(path, {ReserveOutAction::register_key, {}, keys.own()})) tested.registered.insert(path);
  }
  if (std::string problem = end_pause(disk, keys); !problem.empty()) return problem;
  tested.keys = keys_of_holder(disk, keys.own());
  if (tested.keys == 0) return {};
  disk.set_tested(tested);
  const auto refreshed = disk.refresh();
  return refreshed ? *refreshed : refreshed.error();
}

bool register_new_path(ReservableDisk& path, ReservationKey key) {
  if (keys_of_holder(path, key) == 0 || !is_refusal(test_path(path, 0, key))) return true;
  (void)path.send(0, {ReserveOutAction::register_key, {}, key});  // a command that timed out may have taken effect
  if (keys_of_holder(path, key) > 0) return path.refresh().has_value();
  const auto removed = path.send(0, {ReserveOutAction::change_key, key, {}});
  return removed || is_refusal(removed);
}

std::string end_pause(ReservableDisk& disk, const Keyring& keys) {
  if (!disk.paused()) return {};
  const auto is_safe = [&] {
    const auto disk_state = disk.read();
    return disk_state && (disk_state->count(keys.own()) == 0 ||
                          (disk_state->reservation && disk_state->reservation->holder == keys.own()));
  };
  if (!is_safe()) {
    if (inspect_disk(disk, keys).state == DiskStatus::State::shared) give_up(disk, keys);
    if (!is_safe()) return disk.name() + ": its I/O stays paused until this node knows that it was not preempted";
  }
  const auto resumed = disk.set_paused(false);
  return resumed ? std::string() : resumed.error().text;
}

}  // namespace hapair::agent
