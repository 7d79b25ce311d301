#include <gtest/gtest.h>

#include "agent/health/readiness/readiness_call.h"

namespace hapair::agent {
namespace {

TEST(ReadinessResult, WithoutAnAnswerBlocksAPlannedMove) {
  for (const ProcessResult::End end : {ProcessResult::End::timed_out, ProcessResult::End::signalled}) {
    ProcessResult result;
    result.end = end;
    result.out = "reading\t\n";
    const Readiness found = readiness_in(result);
    ASSERT_EQ(found.gaps.size(), 1U);
    EXPECT_TRUE(found.gaps.front().blocks);
  }
}

}  // namespace
}  // namespace hapair::agent
