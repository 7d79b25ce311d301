#include "agent/base/os/process_table.h"

#include <gtest/gtest.h>

#include <string>

namespace hapair::agent {
namespace {

// From an lvm that was killed while it read a DRBD device with held writes.
std::string lvm_stat(const std::string& state, const std::string& flags, const std::string& signals) {
  return "3195 (lvm) " + state + " 1 3194 3194 0 -1 " + flags +
         " 1196 0 0 0 3 9 0 0 20 0 1 0 43166 24100864 2424 18446744073709551615 93824992452608 93824994361801 "
         "140737488350496 0 0 " +
         signals + " 0 0 0 1 0 0 17 0 0 0 0 0 0\n";
}

TEST(StuckProcess, IsBlockedAndKilledOrExiting) {
  EXPECT_TRUE(is_stuck(lvm_stat("D", "256", "256"), "lvm"));
  EXPECT_TRUE(is_stuck(lvm_stat("D", "260", "0"), "lvm"));
}

TEST(StuckProcess, IsNotOneThatOnlyReadsSlowlyOrHasEnded) {
  EXPECT_FALSE(is_stuck(lvm_stat("D", "256", "0"), "lvm"));
  EXPECT_FALSE(is_stuck(lvm_stat("Z", "260", "256"), "lvm"));
  EXPECT_FALSE(is_stuck(lvm_stat("D", "256", "256"), "blkid"));
  EXPECT_FALSE(is_stuck("3195 (lvm) D 1", "lvm"));
}

}  // namespace
}  // namespace hapair::agent
