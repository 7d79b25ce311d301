#include "agent/storage/tool_reports.h"

#include <gtest/gtest.h>

#include "agent/base/os/run_to_end.h"
#include "agent/storage/conflicts.h"

namespace hapair::agent {
namespace {

TEST(ToolReports, AnAdoptedResourceConflictsWithTheGroupOfItsInactiveVolume) {
  ProcessResult answer;
  answer.end = ProcessResult::End::exited;
  answer.out = "/dev/absent/data\n";
  ToolReports reports;
  lasting_queries({{Usage::Kind::replica, "r0"}}).at(0).take(answer, reports);
  const std::vector<Conflict::User> users{{ResourceId{0, 0}, {Usage::Kind::replica, "r0"}, "a/drbd"},
                                          {ResourceId{1, 0}, {Usage::Kind::active_volumes, "absent"}, "b/lvm"}};
  EXPECT_TRUE(find_conflicts(users).empty());
  EXPECT_EQ(find_conflicts(users, Resolver({}, reports.members)).size(), 1U);
}

TEST(ToolReports, ALongAnswerIsKeptWhole) {
  ProcessSpec call = ToolQuery{{"head"}}.call();
  call.argv = {"/usr/bin/head", "--bytes=300000", "/dev/zero"};
  EXPECT_EQ(run_to_end(call).out.size(), 300000U);
}

}  // namespace
}  // namespace hapair::agent
