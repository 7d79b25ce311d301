#include "agent/health/holds/hold_file.h"

#include <fmt/core.h>
#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <utility>
#include "agent/core/model/hold_cause.h"
#include "agent/core/model/inhibition.h"
#include "ccm/base/crc32c.h"

namespace hapair::agent {
namespace {

struct HoldHeaderLayout {
  std::array<char, 8> magic{'H', 'A', 'P', 'H', 'O', 'L', 'D', 'S'};
  std::uint32_t version = 1;
  std::uint32_t count = 0;
  BootId boot_id{};
  std::int64_t now_ns = 0;
  std::int64_t wall_us = 0;
};

struct HoldEntryLayout {
  std::int64_t since_wall_us = 0;
  std::int64_t ends_ns = 0;
  std::uint8_t kind = 0;
  std::uint8_t cause = 0;  // 0 if `reason` implies it, as it does for earlier releases
  std::array<std::uint8_t, 6> zeros{};
  std::array<char, 32> subject{};
  std::array<char, kByBytes> by{};
  std::array<char, kReasonBytes> reason{};
};
static_assert(sizeof(HoldHeaderLayout) == 48 && sizeof(HoldEntryLayout) == 224 &&
              std::endian::native == std::endian::little);

template <class Layout>
void append_layout(std::vector<std::byte>& bytes, const Layout& layout) {
  for (const std::byte byte : std::as_bytes(std::span(&layout, 1))) bytes.push_back(byte);
}

template <class Layout>
Layout layout_at(std::span<const std::byte> bytes, std::size_t offset) {
  Layout layout{};
  std::memcpy(&layout, bytes.subspan(offset, sizeof layout).data(), sizeof layout);
  return layout;
}

std::string text_in(std::span<const char> field) { return {field.begin(), std::ranges::find(field, '\0')}; }

}  // namespace

std::vector<std::byte> encode_holds(const HoldNoteMap& notes, const ClockReading& clocks) {
  std::vector<std::byte> bytes;
  append_layout(bytes, HoldHeaderLayout{.count = static_cast<std::uint32_t>(notes.size()),
                                        .boot_id = clocks.boot_id,
                                        .now_ns = ns_of(clocks.now),
                                        .wall_us = clocks.wall_us});
  for (const auto& [key, note] : notes) {
    HoldEntryLayout entry{.since_wall_us = note.since_wall_us,
                          .ends_ns = note.ends ? std::max<std::int64_t>(ns_of(*note.ends), 1) : 0,
                          .kind = std::to_underlying(key.kind)};
    if (note.cause != hold_cause({}, note.reason)) entry.cause = std::to_underlying(note.cause);
    key.subject.copy(entry.subject.data(), entry.subject.size());
    note.by.copy(entry.by.data(), entry.by.size());
    note.reason.copy(entry.reason.data(), entry.reason.size());
    append_layout(bytes, entry);
  }
  append_layout(bytes, crc32c(bytes));
  return bytes;
}

std::expected<HoldNoteMap, std::string> decode_holds(std::span<const std::byte> bytes, const ClockReading& clocks) {
  if (bytes.size() < sizeof(HoldHeaderLayout)) return std::unexpected("it is truncated");
  const auto header = layout_at<HoldHeaderLayout>(bytes, 0);
  if (header.magic != HoldHeaderLayout{}.magic) return std::unexpected("it is not a file of holds");
  if (header.version != HoldHeaderLayout{}.version)
    return std::unexpected(fmt::format("version {} is unknown", header.version));
  const std::size_t length = sizeof header + header.count * sizeof(HoldEntryLayout);
  if (bytes.size() != length + sizeof(std::uint32_t) ||
      layout_at<std::uint32_t>(bytes, length) != crc32c(bytes.first(length)))
    return std::unexpected("it is damaged");
  const Duration passed = std::chrono::microseconds(std::max<std::int64_t>(clocks.wall_us - header.wall_us, 0));
  const Duration shift =
      header.boot_id == clocks.boot_id ? Duration{} : clocks.now - passed - instant_of_ns(header.now_ns);
  HoldNoteMap notes;
  for (std::size_t at = sizeof header; at < length; at += sizeof(HoldEntryLayout)) {
    const auto entry = layout_at<HoldEntryLayout>(bytes, at);
    if (entry.kind >= kHoldKinds) return std::unexpected("it has an unknown kind of hold");
    HoldNote& note = notes[{static_cast<HoldKind>(entry.kind), text_in(entry.subject)}];
    note = {text_in(entry.by), text_in(entry.reason), entry.since_wall_us};
    if (entry.ends_ns != 0) note.ends = instant_of_ns(entry.ends_ns) + shift;
    note.cause = stored_hold_cause(entry.cause, note.reason);
    if (note.cause == HoldCause::pair_stop && header.boot_id != clocks.boot_id) note.ends = clocks.now;
  }
  return notes;
}

}  // namespace hapair::agent
