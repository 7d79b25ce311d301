#include "agent/proof/fencing/bmc_check.h"

#include <gtest/gtest.h>

namespace hapair::agent {
namespace {

TEST(SystemGuid, IsTheSameInAnyByteOrder) {
  const std::string guid = guid_in(" 44 45 4c 4c 36 00 10 4e 80 35 b4 c0 4f 32 4d 32\n");
  EXPECT_EQ(guid.size(), 32U);
  EXPECT_EQ(guid_in(" 32 4d 32 4f c0 b4 35 80 4e 10 00 36 4c 4c 45 44\n"), guid);
  EXPECT_NE(guid_in(" 44 45 4c 4c 36 00 10 4e 80 35 b4 c0 4f 32 4d 33\n"), guid);
}

TEST(SystemGuid, IsNotAFillerOrAnError) {
  for (const char* output : {"", " 00 00 00 00 00 00 00 00 00 00 00 00 00 00 00 00\n", " 01 02 03\n",
                             " ff ff ff ff ff ff ff ff ff ff ff ff ff ff ff ff\n", "Invalid command"})
    EXPECT_EQ(guid_in(output), "") << output;
}

TEST(SystemGuid, TellsTheMachinesApartOnlyIfTheyDiffer) {
  EXPECT_EQ(target_of("b", "a", "b"), DeviceTarget::partner);
  EXPECT_EQ(target_of("b", "", "b"), DeviceTarget::partner);
  EXPECT_EQ(target_of("a", "a", "b"), DeviceTarget::this_node);
  EXPECT_EQ(target_of("c", "a", "b"), DeviceTarget::stranger);
  EXPECT_EQ(target_of("a", "a", "a"), DeviceTarget::unknown);
  EXPECT_EQ(target_of("a", "a", ""), DeviceTarget::unknown);
  EXPECT_EQ(target_of("", "a", "b"), DeviceTarget::unknown);
}

}  // namespace
}  // namespace hapair::agent
