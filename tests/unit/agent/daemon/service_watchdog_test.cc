#include "agent/daemon/service_watchdog.h"

#include <gtest/gtest.h>

namespace hapair::agent {
namespace {

TEST(ServiceTimeout, GrowsWithTheLoadButEndsBeforeAFenceOrReset) {
  using std::chrono::seconds;
  EnginePolicy policy;
  policy.agent_silent = seconds(30);
  policy.lease = seconds(5);
  policy.lease_stop = seconds(10);
  EXPECT_EQ(service_timeout_under_load(seconds(3), false, policy), seconds(3));
  EXPECT_EQ(service_timeout_under_load(seconds(3), true, policy), seconds(12));
  policy.lease_arbiter = LeaseArbiter::mailbox;
  EXPECT_EQ(service_timeout_under_load(seconds(3), true, policy), seconds(10));
  policy.agent_silent = seconds(6);
  EXPECT_EQ(service_timeout_under_load(seconds(3), true, policy), seconds(4));
  EXPECT_EQ(service_timeout_under_load(seconds(60), true, policy), seconds(60));
}

}  // namespace
}  // namespace hapair::agent
