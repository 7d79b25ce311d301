#include "agent/tools/cli/commands/goals.h"

#include <gtest/gtest.h>

namespace hapair::cli {
namespace {

TEST(Goals, AMoveIsNotGivenUpWhileThePartnerOnlyPauses) {
  control::v1::StatusReply status;
  status.set_partner("beta");
  status.add_pools()->set_name("files");
  status.mutable_partner_status()->set_verdict("agent-hung");
  status.set_now_ns(300'000'000);
  const Outcome outcome = judge_served(status, {"files"}, "beta").value_or(Outcome{true, ""});
  EXPECT_FALSE(is_final(status, outcome));
  status.set_now_ns(5'000'000'000);
  EXPECT_TRUE(is_final(status, outcome));
}

}  // namespace
}  // namespace hapair::cli
