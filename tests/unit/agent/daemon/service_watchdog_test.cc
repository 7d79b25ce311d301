#include "agent/daemon/service_watchdog.h"

#include <gtest/gtest.h>

namespace hapair::agent {
namespace {

using std::chrono::seconds;

TEST(ServiceTimeout, GrowsWithTheLoadButEndsBeforeAFenceOrReset) {
  ServiceTimeout timeout(seconds(3));
  EnginePolicy policy;
  policy.agent_silent = seconds(30);
  policy.lease = seconds(5);
  policy.lease_stop = seconds(10);
  EXPECT_EQ(timeout.update({}, false, policy), std::nullopt);
  EXPECT_EQ(timeout.update({}, true, policy), seconds(12));
  policy.lease_arbiter = LeaseArbiter::mailbox;
  EXPECT_EQ(timeout.update({}, true, policy), seconds(10));
  policy.agent_silent = seconds(6);
  EXPECT_EQ(timeout.update({}, true, policy), seconds(4));
  EXPECT_EQ(ServiceTimeout(seconds(60)).update({}, true, policy), std::nullopt);
}

TEST(ServiceTimeout, StaysLongBetweenTwoStalls) {
  ServiceTimeout timeout(seconds(3));
  EnginePolicy policy;
  policy.agent_silent = seconds(30);
  const auto at = [&](int time_s, bool overloaded) {
    return timeout.update(Instant() + seconds(time_s), overloaded, policy);
  };
  EXPECT_EQ(at(0, true), seconds(12));
  EXPECT_EQ(at(10, false), std::nullopt);
  EXPECT_EQ(at(20, true), std::nullopt);
  EXPECT_EQ(at(49, false), std::nullopt);
  EXPECT_EQ(at(50, false), seconds(3));
}

}  // namespace
}  // namespace hapair::agent
