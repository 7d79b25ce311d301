#include "agent/types/reservation/nvme_reservation.h"

#include <algorithm>
#include <cstddef>
#include <ranges>
#include <set>

namespace hapair::agent {
namespace {

constexpr std::uint32_t kNvmeRegistrantsOnly = 3;

std::uint64_t little_endian_at(std::span<const std::uint8_t> bytes, std::size_t at, std::size_t width) {
  std::uint64_t number = 0;
  for (const std::uint8_t byte : bytes.subspan(at, width) | std::views::reverse) number = (number << 8U) | byte;
  return number;
}

NvmeReserveCommand with_keys(std::uint8_t opcode, std::uint32_t options, ReservationKey current,
                             std::optional<ReservationKey> other) {
  constexpr std::size_t kBytes = sizeof(std::uint64_t);
  NvmeReserveCommand command{opcode, options, {}, static_cast<std::uint32_t>(other ? 2 * kBytes : kBytes)};
  for (std::size_t i = 0; i < kBytes; ++i) {
    command.keys.at(i) = static_cast<std::uint8_t>(current.value() >> (8 * i));
    command.keys.at(kBytes + i) = static_cast<std::uint8_t>(other.value_or(ReservationKey()).value() >> (8 * i));
  }
  return command;
}

NvmeReserveCommand registration(ReservationKey current, ReservationKey next, bool through_power_loss) {
  constexpr std::uint8_t kOpcode = 0x0d;
  constexpr std::uint32_t kUnregister = 1;
  constexpr std::uint32_t kReplace = 2;
  constexpr std::uint32_t kPersist = 3U << 30U;
  const std::uint32_t action = next == ReservationKey() ? kUnregister : current == ReservationKey() ? 0 : kReplace;
  return with_keys(kOpcode, action | (through_power_loss ? kPersist : 0), current, next);
}

}  // namespace

NvmeReserveCommand nvme_command(const ReserveOut& command, std::optional<ReservationKey> key_of_this_host,
                                bool through_power_loss) {
  constexpr std::uint8_t kAcquire = 0x11;
  constexpr std::uint8_t kRelease = 0x15;
  constexpr std::uint32_t kType = kNvmeRegistrantsOnly << 8U;
  switch (command.action) {
    case ReserveOutAction::register_key:
      return registration(key_of_this_host.value_or(ReservationKey()), command.subject, through_power_loss);
    case ReserveOutAction::change_key:
      return registration(command.key, command.subject, through_power_loss);
    case ReserveOutAction::reserve:
      return with_keys(kAcquire, kType, command.key, ReservationKey());
    case ReserveOutAction::preempt:
      return with_keys(kAcquire, kType | 1U, command.key, command.subject);
    case ReserveOutAction::preempt_and_abort:
      return with_keys(kAcquire, kType | 2U, command.key, command.subject);
    case ReserveOutAction::release:
      return with_keys(kRelease, kType, command.key, std::nullopt);
  }
  return {};
}

std::expected<DiskReservations, std::string> parse_nvme_report(std::span<const std::uint8_t> report,
                                                               const NvmeHostId& this_host) {
  constexpr std::size_t kEntryBytes = 64;  // the header has that size too
  constexpr std::array<std::uint8_t, 7> kScsiTypes{0, 1, 3, kWriteExclusiveRegistrantsOnly, 6, 7, 8};
  if (report.size() < kEntryBytes) return std::unexpected("returned an invalid response (less than a header)");
  const std::size_t entries = little_endian_at(report, 5, 2);
  if (entries >= report.size() / kEntryBytes) return std::unexpected("has too many registrations");
  if (report[4] >= kScsiTypes.size()) return std::unexpected("returned an invalid response (an unknown type)");
  DiskReservations state;
  state.is_nvme = true;
  state.generation = static_cast<std::uint32_t>(little_endian_at(report, 0, 4));
  if (report[4] != 0) state.reservation = Reservation{{}, kScsiTypes.at(report[4])};
  std::set<NvmeHostId> hosts;
  for (std::size_t i = 1; i <= entries; ++i) {
    const auto entry = report.subspan(i * kEntryBytes, kEntryBytes);
    const ReservationKey key(little_endian_at(entry, 8, 8));
    NvmeHostId host{};
    std::ranges::copy(entry.subspan(16, host.size()), host.begin());
    if (state.reservation && (entry[2] & 1U) != 0) state.reservation->holder = key;
    if (host == this_host) state.key_of_this_host = key;
    if (hosts.insert(host).second) state.keys.push_back(key);
  }
  return state;
}

}  // namespace hapair::agent
