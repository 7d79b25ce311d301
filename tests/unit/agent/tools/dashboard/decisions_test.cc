#include "agent/tools/dashboard/decisions.h"

#include <gtest/gtest.h>

namespace hapair::dashboard {
namespace {

void add(control::v1::RecordsReply& records, std::uint64_t decision, std::int64_t ms, const char* severity,
         const char* kind, const char* to) {
  auto& record = *records.add_records();
  record.set_decision(decision);
  record.set_when_ns(ms * 1'000'000);
  record.set_wall_us(ms * 1000);
  record.set_severity(severity);
  record.set_kind(kind);
  record.set_text(kind);
  if (*to == '\0') return;
  record.set_pool("pool-b");
  auto& field = *record.add_fields();
  field.set_name("to");
  field.set_value(to);
}

TEST(TheTimeline, TellsOfEachDecisionHowItEndedAndHowBadItWas) {
  control::v1::RecordsReply records;
  add(records, 0, 1, "notice", "started", "");
  add(records, 3, 100, "warning", "fence-started", "");
  add(records, 3, 110, "notice", "pool-state", "starting");
  add(records, 4, 115, "notice", "command", "");
  add(records, 3, 350, "notice", "pool-state", "serving");
  const auto decisions = decisions_json(records);
  ASSERT_EQ(decisions.size(), 2U);
  EXPECT_EQ(decisions[0]["decision"], 3);  // it went on after the other began
  EXPECT_EQ(decisions[0]["text"], "pool-b is serving");
  EXPECT_EQ(decisions[0]["severity"], "warning");
  EXPECT_EQ(decisions[0]["took_ms"], 250.0);
  EXPECT_EQ(decisions[0]["steps"], 3);
  EXPECT_EQ(decisions[1]["text"], "command");
}

TEST(TheTimeline, EndsWithTheOldestThatIsShown) {
  control::v1::RecordsReply records;
  for (std::uint64_t i = 1; i <= kDecisionsShown + 5; ++i) {
    add(records, i, static_cast<std::int64_t>(i), "notice", "command", "");
  }
  const auto decisions = decisions_json(records);
  ASSERT_EQ(decisions.size(), kDecisionsShown);
  EXPECT_EQ(decisions.front()["decision"], kDecisionsShown + 5);
}

}  // namespace
}  // namespace hapair::dashboard
