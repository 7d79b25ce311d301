#include <fmt/core.h>
#include <gtest/gtest.h>

#include "agent/health/holds/hold_file.h"
#include "agent/health/holds/hold_notes.h"

namespace hapair::agent {
namespace {

using std::chrono::seconds;

const HoldKey kStoppedTank{HoldKind::stopped, "tank"};
const ClockReading kWritten{BootId{{1}}, Instant(seconds(100)), 1'000'000'000};

HoldNoteMap one_note() { return {{kStoppedTank, {"root", "fsck", 7, Instant(seconds(160))}}}; }

TEST(HoldNotes, ALaterHoldReplacesTheTimeLimit) {
  HoldNotes notes(one_note());
  EXPECT_TRUE(notes.expired(Instant(seconds(159))).empty());
  EXPECT_EQ(notes.expired(Instant(seconds(160))).size(), 1U);
  EXPECT_FALSE(notes.take_from_partner(kStoppedTank, {"root", "older", 6}));
  notes.set(kStoppedTank, {"root", "from a clock that is behind", 1});
  EXPECT_TRUE(notes.expired(Instant(seconds(160))).empty());
  EXPECT_FALSE(notes.take_from_partner(kStoppedTank, one_note().at(kStoppedTank)));
}

TEST(HoldNotes, EndWithTheirHold) {
  HoldNotes notes(one_note());
  EXPECT_FALSE(notes.keep_only({kStoppedTank}));
  EXPECT_TRUE(notes.keep_only({{HoldKind::pinned, "tank"}}));
  EXPECT_TRUE(notes.all().empty());
}

TEST(HoldFile, HasTheseBytes) {
  std::string nonzero;
  const std::vector<std::byte> bytes = encode_holds(one_note(), kWritten);
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    if (bytes[i] == std::byte{}) continue;
    if (i == 0 || bytes[i - 1] == std::byte{}) nonzero += fmt::format(" {}:", i);
    nonzero += fmt::format("{:02x}", std::to_integer<int>(bytes[i]));
  }
  EXPECT_EQ(bytes.size(), 276U);
  EXPECT_EQ(nonzero,
            " 0:484150484f4c445301 12:01 16:01 33:e8764817 41:ca9a3b 48:07 57:40be4025 72:74616e6b 104:726f6f74 "
            "152:6673636b 272:9254ece3");
}

TEST(HoldFile, KeepsTheLimitWhateverTheWallClockDoes) {
  const std::vector<std::byte> bytes = encode_holds(one_note(), kWritten);
  const auto ends = [&bytes](std::uint8_t boot, std::int64_t wall_us) {
    return decode_holds(bytes, {BootId{{boot}}, Instant(seconds(10)), wall_us}).value().at(kStoppedTank).ends;
  };
  EXPECT_EQ(decode_holds(bytes, kWritten), one_note());
  EXPECT_EQ(ends(1, 9'000'000'000), Instant(seconds(160)));
  EXPECT_EQ(ends(2, 1'020'000'000), Instant(seconds(50)));
  EXPECT_EQ(ends(2, 0), Instant(seconds(70)));
}

TEST(HoldFile, RefusesEveryDamage) {
  const std::vector<std::byte> bytes = encode_holds(one_note(), kWritten);
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    std::vector<std::byte> damaged = bytes;
    damaged[i] ^= std::byte{1};
    EXPECT_FALSE(decode_holds(damaged, kWritten)) << i;
    EXPECT_FALSE(decode_holds(std::span(bytes).first(i), kWritten)) << i;
  }
}

}  // namespace
}  // namespace hapair::agent
