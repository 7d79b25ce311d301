#include "agent/core/pool/pool_failures.h"

#include <gtest/gtest.h>

namespace hapair::agent {
namespace {

TEST(PoolFailures, ThePauseDoublesUpToItsLimitAndBeginsAgainAfterTheExpiry) {
  using std::chrono::seconds;
  PoolFailures failures;
  Instant now(seconds(100));
  for (const int pause_s : {5, 10, 20, 40, 60, 60}) {
    failures.record(now, {}, seconds(600));
    EXPECT_EQ(failures.retry_at(), now + seconds(pause_s));
    now = failures.retry_at();
    EXPECT_FALSE(failures.expire(now));
  }
  EXPECT_TRUE(failures.expire(now + seconds(540)));
  EXPECT_FALSE(failures.marked());
  failures.record(now, {}, seconds(600));
  EXPECT_EQ(failures.retry_at(), now + seconds(5));
}

}  // namespace
}  // namespace hapair::agent
