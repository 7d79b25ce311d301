#include "agent/reservation/returning_paths.h"

#include <cstddef>
#include <vector>

#include "agent/reservation/taking.h"

namespace hapair::agent {

std::string register_returned_paths(ReservableDisk& disk, const Keyring& keys) {
  if (disk.paths() < 2 || disk.paused()) return {};
  const auto disk_state = disk.read();
  if (!disk_state || !disk_state->reservation || disk_state->reservation->holder != keys.own() ||
      disk_state->count(keys.own()) == disk.paths())
    return {};
  std::vector<std::size_t> returned;
  for (std::size_t path = 0; path < disk.paths(); ++path) {
    // Test the path: this command changes nothing on a registered path, and is refused on any other.
    const auto sent = disk.send(path, {ReserveOutAction::change_key, keys.own(), keys.own()});
    if (!sent && sent.error().kind == DiskProblem::Kind::conflict) returned.push_back(path);
  }
  if (returned.empty()) return {};
  if (const auto paused = disk.set_paused(true); !paused) return paused.error().text;
  // If a registration fails, the next monitor retries it.
  for (const std::size_t path : returned) (void)disk.send(path, {ReserveOutAction::register_key, {}, keys.own()});
  return end_pause(disk, keys);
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
