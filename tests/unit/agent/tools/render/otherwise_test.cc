#include "agent/tools/render/otherwise.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>

namespace hapair::cli {
namespace {

using control::v1::RecordEntry;
using testing::HasSubstr;
using testing::Not;

class OfADecision : public testing::Test {
 protected:
  void add(const char* kind, const std::vector<std::pair<std::string, std::string>>& fields) {
    RecordEntry& entry = kept_.emplace_back();
    entry.set_kind(kind);
    for (const auto& [name, value] : fields) {
      auto& field = *entry.add_fields();
      field.set_name(name);
      field.set_value(value);
    }
    records_.push_back(&entry);
  }
  void move(const char* from, const char* event, const char* to) {
    add("pool-state", {{"from", from}, {"event", event}, {"to", to}});
    kept_.back().set_pool("pool-b");
  }
  std::string text(const std::string& arbiter = "none") { return preconditions_text(otherwise(records_, arbiter), {}); }

  std::deque<RecordEntry> kept_;
  std::vector<const RecordEntry*> records_;
};

TEST_F(OfADecision, ThatTurnedBackFromAFenceNamesEveryProof) {
  move("elsewhere", "partner-down", "claiming");
  move("claiming", "durable", "fencing");
  move("fencing", "fence-given-up", "elsewhere");
  EXPECT_EQ(text(),
            "\n"
            "pool-b was in state fencing. Serving it here needed one of these events:\n"
            "  - the partner obeyed the poison order and gave the pool up\n"
            "  - the partner is confirmed down\n"
            "  - the partner has reported a new boot ID; no fencing needed\n");
  EXPECT_THAT(text("mailbox"), HasSubstr("lease has expired"));
  EXPECT_THAT(text("pacemaker"), HasSubstr("  - the cluster"));
  EXPECT_EQ(preconditions_json(otherwise(records_, "none"))[0]["ways"][1]["event"], "fence-confirmed");
}

TEST_F(OfADecision, ThatEndedAsItWasToHasNothingToDiffer) {
  move("elsewhere", "partner-down", "claiming");
  move("claiming", "partner-back", "elsewhere");
  move("elsewhere", "partner-down", "claiming");
  move("starting", "all-started", "serving");
  EXPECT_EQ(text(), "");
  records_.clear();
  move("asking", "partner-holds", "elsewhere");
  EXPECT_EQ(text(), "");
  records_.clear();
  add("verdict", {{"verdict", "alive"}});
  EXPECT_EQ(text(), "");
}

TEST_F(OfADecision, OfAnOperatorThatWasRefusedNamesTheWaysThatAreHis) {
  add("command-refused", {{"command", "takeover"}, {"state.pool-a", "serving"}, {"state.pool-b", "elsewhere"}});
  EXPECT_EQ(text(),
            "\n"
            "pool-b was in state elsewhere. Serving it here needed one of these events:\n"
            "  - takeover requested by an operator; asking the partner to release it\n"
            "  - takeover requested by an operator and the partner does not answer; claiming it\n"
            "  - forced takeover requested by an operator\n");
  records_.clear();
  add("command-refused", {{"command", "giveback"}, {"state.pool-b", "elsewhere"}});
  EXPECT_EQ(text(), "");
}

TEST_F(OfADecision, ThatWasAVerdictAloneSaysWhatTakesAPool) {
  add("verdict", {{"verdict", "agent-hung"}});
  EXPECT_THAT(text(), HasSubstr("\n"
                                "No pool was taken over. A takeover needs one of these events:\n"));
  EXPECT_THAT(text(), HasSubstr("  - the partner appears to be down"));
  EXPECT_THAT(text(), Not(HasSubstr("operator")));
  EXPECT_THAT(text("pacemaker"), HasSubstr("  - the cluster promotes it here"));
}

}  // namespace
}  // namespace hapair::cli
