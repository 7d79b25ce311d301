#include "agent/types/reservation/nvme_reservation.h"

#include <gtest/gtest.h>

#include <vector>

namespace hapair::agent {
namespace {

TEST(NvmeReservation, NoRegistrationIgnoresTheExistingKey) {
  const ReservationKey old(0x0102);
  const ReservationKey next(0x0304);
  const NvmeReserveCommand first = nvme_command({ReserveOutAction::register_key, {}, next}, std::nullopt, true);
  EXPECT_EQ(first.opcode, 0x0d);
  EXPECT_EQ(first.options, 0xc0000000U);
  const NvmeReserveCommand again = nvme_command({ReserveOutAction::register_key, {}, next}, old, false);
  EXPECT_EQ(again.options, 2U);
  EXPECT_EQ(again.keys, (std::array<std::uint8_t, 16>{2, 1, 0, 0, 0, 0, 0, 0, 4, 3}));
  EXPECT_EQ(nvme_command({ReserveOutAction::change_key, old, old}, std::nullopt, false).options, 2U);
  EXPECT_EQ(nvme_command({ReserveOutAction::change_key, old, {}}, old, false).options, 1U);
}

TEST(NvmeReservation, AReportCountsEachHostOnce) {
  std::vector<std::uint8_t> report(256);
  report[0] = 9;
  report[4] = 3;
  report[5] = 3;
  const auto put = [&report](std::size_t entry, std::uint8_t host, std::uint8_t key, std::uint8_t holds) {
    report[64 * entry + 2] = holds;
    report[64 * entry + 8] = key;
    report[64 * entry + 16] = host;
  };
  put(1, 1, 0xa, 1);
  put(2, 1, 0xa, 1);
  put(3, 2, 0xb, 0);
  const DiskReservations state = parse_nvme_report(report, {2}).value();
  EXPECT_EQ(state.generation, 9U);
  EXPECT_EQ(state.keys, (std::vector{ReservationKey(0xa), ReservationKey(0xb)}));
  EXPECT_EQ(state.reservation, (Reservation{ReservationKey(0xa), kWriteExclusiveRegistrantsOnly}));
  EXPECT_EQ(state.key_of_this_host, ReservationKey(0xb));

  report[5] = 4;
  EXPECT_FALSE(parse_nvme_report(report, {2})) << "more entries than bytes";
  EXPECT_FALSE(parse_nvme_report(std::span(report).first(63), {2}));
}

}  // namespace
}  // namespace hapair::agent
