#include "agent/tools/render/decision_summary.h"

#include <gtest/gtest.h>

#include <list>

namespace hapair::cli {
namespace {

struct PoolStep {
  const char* event;
  const char* to;
  const char* pool = "pool-a";
};

std::string summary_of(const std::vector<PoolStep>& steps) {
  std::list<control::v1::RecordEntry> kept;
  std::vector<const control::v1::RecordEntry*> records;
  for (const PoolStep& step : steps) {
    control::v1::RecordEntry& record = kept.emplace_back();
    record.set_kind("pool-state");
    record.set_pool(step.pool);
    for (const auto& [name, value] : {std::pair("event", step.event), std::pair("to", step.to)}) {
      control::v1::Field& field = *record.add_fields();
      field.set_name(name);
      field.set_value(value);
    }
    records.push_back(&record);
  }
  return decision_summary(records);
}

TEST(DecisionSummary, NamesTheOperationThatBeganTheDecision) {
  EXPECT_EQ(summary_of({{"partner-down", "claiming"}, {"all-started", "serving"}}), "takeover of pool-a completed");
  EXPECT_EQ(
      summary_of({{"operator-takeover", "requesting"}, {"partner-released", "acquiring"}, {"all-started", "serving"}}),
      "takeover of pool-a completed");
  EXPECT_EQ(summary_of({{"giveback-due", "stopping"}, {"partner-holds", "elsewhere"}}), "giveback of pool-a completed");
  EXPECT_EQ(summary_of({{"partner-released", "acquiring"}, {"all-started", "serving"}}),
            "handover of pool-a from the partner completed");
}

TEST(DecisionSummary, DoesNotCallAnAbandonedOrUnfinishedOperationCompleted) {
  EXPECT_EQ(summary_of({{"partner-down", "claiming"}, {"partner-back", "elsewhere"}}),
            "takeover of pool-a not completed (state elsewhere)");
  EXPECT_EQ(summary_of({{"operator-giveback", "stopping"}, {"stop-failed", "failed"}}),
            "giveback of pool-a not completed (state failed)");
}

TEST(DecisionSummary, KeepsPoolsApart) {
  EXPECT_EQ(summary_of({{"none-running", "elsewhere", "pool-b"}, {"all-running", "serving"}}),
            "pool-b is assigned to the partner, pool-a is serving");
  EXPECT_EQ(summary_of({}), "");
}

}  // namespace
}  // namespace hapair::cli
