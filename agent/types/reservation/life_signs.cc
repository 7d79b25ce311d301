#include "agent/types/reservation/life_signs.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "agent/types/reservation/each_disk.h"

namespace hapair::agent {
namespace {

// A sign of life writes to the disk's persistent storage, so only two disks get it. Two allow for one failed disk.
constexpr int kDisksPerPool = 2;

bool partner_holds(const DiskReservations& disk_state, const Keyring& keys) {
  return disk_state.reservation && keys.owner_of(disk_state.reservation->holder) == KeyOwner::partner;
}

bool raise_counter(ReservableDisk& disk, const DiskReservations& before, const Keyring& keys) {
  for (std::size_t path = 0; path < disk.paths(); ++path) {
    if (!disk.send(path, {ReserveOutAction::change_key, keys.own(), keys.own()})) continue;
    const auto after = disk.read();
    return after && after->generation != before.generation;
  }
  return false;
}

int give_sign_for(RecordedPool& pool, const Keyring& keys) {
  int given = 0;
  for (const auto& disk : pool.disks) {
    const auto disk_state = disk->read();
    if (disk_state && partner_holds(*disk_state, keys)) return pool.being_taken ? kReserveFailed : kReservePreempted;
    if (disk_state && disk_state->count(keys.own()) > 0 && raise_counter(*disk, *disk_state, keys) &&
        ++given == kDisksPerPool)
      break;
  }
  return given > 0 ? kReserveDone : kReserveFailed;
}

}  // namespace

ReserveAnswer give_sign(std::vector<RecordedPool>& pools, const Keyring& keys) {
  if (pools.empty()) return {kReserveNotHeld, ""};
  int code = kReserveDone;
  for (RecordedPool& pool : pools) code = std::max(code, give_sign_for(pool, keys));
  return {code, ""};
}

ReserveAnswer read_signs(Disks& disks, const Keyring& keys) {
  std::optional<std::uint64_t> sum;
  std::size_t answers = 0;
  for (const auto& disk_state : on_each(disks, [](ReservableDisk& disk) { return disk.read(); })) {
    if (disk_state) ++answers;
    if (disk_state && partner_holds(*disk_state, keys)) sum = sum.value_or(0) + disk_state->generation;
  }
  return {answers == disks.size() ? kReserveDone
          : answers > 0           ? kReserveDegraded
                                  : kReserveFailed,
          sum ? std::to_string(*sum) : ""};
}

}  // namespace hapair::agent
