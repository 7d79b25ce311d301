// Encodes and parses PERSISTENT RESERVE IN and OUT (SPC-4, 6.15 and 6.16). A disk's answer is untrusted, so its lengths
// are checked.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "agent/types/reservation/key.h"

namespace hapair::agent {

// Unregistered initiators may read, but not write.
inline constexpr std::uint8_t kWriteExclusiveRegistrantsOnly = 5;

struct Reservation {
  ReservationKey holder;
  std::uint8_t type = 0;
  bool operator==(const Reservation&) const = default;
};

struct DiskReservations {
  std::vector<ReservationKey> keys;  // one for each registered path of any node
  std::optional<Reservation> reservation;
  std::uint32_t generation = 0;  // counts registrations and preemptions
  bool is_nvme = false;
  std::optional<ReservationKey> key_of_this_host{};  // NVMe only

  [[nodiscard]] std::size_t count(ReservationKey key) const;
};

enum class ReserveInAction : std::uint8_t { read_keys = 0, read_reservation = 1, report_capabilities = 2 };
enum class ReserveOutAction : std::uint8_t {
  change_key = 0,  // requires a registration under `key`; a new key of 0 unregisters
  reserve = 1,
  release = 2,
  preempt = 4,
  preempt_and_abort = 5,
  register_key = 6,  // ignores any existing key of this path
};

struct ReserveOut {
  ReserveOutAction action = ReserveOutAction::reserve;
  ReservationKey key;      // the sender's current key
  ReservationKey subject;  // the new key, or the one that is preempted
};

using CommandBlock = std::array<std::uint8_t, 10>;
using ReserveOutParameters = std::array<std::uint8_t, 24>;
CommandBlock command_block(ReserveInAction action, std::uint16_t allocation_bytes);
CommandBlock command_block(const ReserveOut& command);
// If `through_power_loss` is set, registrations survive a loss of the disk's power.
ReserveOutParameters parameters_of(const ReserveOut& command, bool through_power_loss);

// The errors do not name the disk.
std::expected<std::vector<ReservationKey>, std::string> parse_keys(std::span<const std::uint8_t> answer);
// `answer` must have been accepted by parse_keys().
std::uint32_t parse_generation(std::span<const std::uint8_t> answer);
std::expected<std::optional<Reservation>, std::string> parse_reservation(std::span<const std::uint8_t> answer);

struct ReserveCapabilities {
  bool through_power_loss = false;
  bool registrants_only = true;  // false only if the disk reports that it lacks kWriteExclusiveRegistrantsOnly
};
std::expected<ReserveCapabilities, std::string> parse_capabilities(std::span<const std::uint8_t> answer);

struct Sense {
  std::uint8_t key = 0;
  std::uint8_t code = 0;
  std::uint8_t qualifier = 0;
  bool deferred = false;  // it is about an earlier command, and this one was not run

  // NO SENSE or RECOVERED ERROR, with which disks also report predicted failures (SPC-4, "Sense key definitions").
  [[nodiscard]] bool succeeded() const { return key <= 1 && !deferred; }
};
std::optional<Sense> parse_sense(std::span<const std::uint8_t> bytes);
// A description for the operator: "has no persistent reservations (sense 5/20/00)".
std::string meaning_of(const Sense& sense);

inline constexpr std::uint8_t kSenseUnitAttention = 6;
inline constexpr std::uint8_t kSenseAbortedCommand = 11;
inline constexpr std::uint8_t kSenseNotReady = 2;

}  // namespace hapair::agent
