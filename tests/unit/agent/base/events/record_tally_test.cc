#include "agent/base/events/record_tally.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <utility>

#include "agent/daemon/control/control_server.h"
#include "tests/unit/agent/core/engine_rig.h"

namespace hapair::agent {
namespace {

using control::v1::RecordEntry;
using control::v1::Tally;
using Fields = std::initializer_list<std::pair<const char*, const char*>>;

// The records of one hapaird, as it counts them.
class TheTally : public testing::Test {
 protected:
  void SetUp() override { tally_.add_fences()->set_device("ipmi"); }
  void tell(std::int64_t when_ms, const char* kind, std::uint64_t decision, Fields fields, const char* pool = "") {
    RecordEntry record;
    record.set_number(tally_.last_record() + 1);
    record.set_when_ns(when_ms * 1'000'000);
    record.set_wall_us(1'800'000'000'000'000 + when_ms * 1000);
    record.set_kind(kind);
    record.set_decision(decision);
    record.set_pool(pool);
    for (const auto& [name, value] : fields) {
      record.add_fields()->set_name(name);
      record.mutable_fields()->rbegin()->set_value(value);
    }
    count_record(record, tally_);
    steps_.follow(record, tally_);
  }
  void move(std::int64_t when_ms, std::uint64_t decision, const char* from, const char* to,
            const char* event = "durable") {
    tell(when_ms, "pool-state", decision, {{"from", from}, {"to", to}, {"event", event}}, "pool-a");
  }
  // Of the only value that was counted; below zero: none was.
  double step_ms(bool failover, const char* name) {
    for (const auto& step : tally_.steps()) {
      std::uint64_t count = 0;
      for (const std::uint64_t each : step.took().counts()) count += each;
      if (step.failover() == failover && step.step() == name && count == 1) {
        return static_cast<double>(step.took().sum_ns()) / 1e6;
      }
    }
    return -1;
  }
  // A crash of the partner, as hapair why shows it.
  void take_over() {
    tell(0, "evidence", 5, {{"channel", "rail ib0"}});
    tell(30, "evidence", 5, {{"channel", "rail ib0"}});
    tell(30, "verdict", 5, {{"verdict", "unreachable"}});
    move(55, 5, "elsewhere", "claiming", "partner-down");
    move(57, 5, "claiming", "fencing");
    tell(257, "fence-confirmed", 5, {{"result", "confirmed"}, {"device", "ipmi"}});
    move(257, 5, "fencing", "acquiring", "fence-confirmed");
    tell(257, "permit", 5, {{"permit", "fenced"}}, "pool-a");
    move(259, 5, "acquiring", "starting");
    move(739, 5, "starting", "serving", "all-started");
    tell(739, "pool-serving", 5, {{"permit", "fenced"}}, "pool-a");
  }

  Tally tally_;
  StepTimes steps_;
};

TEST_F(TheTally, HasEachStepOfATakeoverWithItsTime) {
  take_over();
  EXPECT_EQ(step_ms(true, "detecting"), 30);
  EXPECT_EQ(step_ms(true, "holding"), 25);
  EXPECT_EQ(step_ms(true, "claiming"), 2);
  EXPECT_EQ(step_ms(true, "fencing"), 200);
  EXPECT_EQ(step_ms(true, "acquiring"), 2);
  EXPECT_EQ(step_ms(true, "starting"), 480);
  EXPECT_EQ(step_ms(true, "all"), 739);
  EXPECT_EQ(step_ms(false, "all"), -1);
  EXPECT_EQ(tally_.pools(0).failover_wall_us(), 1'800'000'000'739'000);
}

TEST_F(TheTally, HasAPlannedMoveApartFromATakeover) {
  move(0, 8, "elsewhere", "requesting", "operator-takeover");
  move(100, 8, "requesting", "acquiring", "partner-released");
  move(102, 8, "acquiring", "starting");
  move(202, 8, "starting", "serving", "all-started");
  tell(202, "pool-serving", 8, {{"permit", "released"}}, "pool-a");
  EXPECT_EQ(step_ms(false, "requesting"), 100);
  EXPECT_EQ(step_ms(false, "all"), 202);
  EXPECT_EQ(step_ms(true, "all"), -1);
  EXPECT_EQ(tally_.pools_size(), 0) << "nothing that a failover or a permit would have left";
}

TEST_F(TheTally, CountsNoStepOfATakeoverThatWasWithdrawn) {
  move(0, 5, "elsewhere", "claiming", "partner-down");
  move(10, 5, "claiming", "elsewhere", "partner-back");
  move(1000, 6, "elsewhere", "claiming", "operator-force");
  move(1002, 6, "claiming", "fencing");
  move(1102, 6, "fencing", "acquiring", "fence-confirmed");
  move(1104, 6, "acquiring", "starting");
  move(1204, 6, "starting", "serving", "all-started");
  tell(1204, "pool-serving", 6, {{"permit", "fenced"}}, "pool-a");
  EXPECT_EQ(step_ms(true, "claiming"), 2);
  EXPECT_EQ(step_ms(true, "all"), 204);
}

TEST_F(TheTally, CountsNothingOfAPoolThatRanAllAlong) {
  move(0, 1, "probing", "serving", "all-running");
  tell(0, "pool-serving", 1, {{"permit", "held"}}, "pool-a");
  EXPECT_EQ(tally_.steps_size(), 0);
}

TEST_F(TheTally, CountsADecisionOnceByWhatBeganIt) {
  take_over();
  tell(800, "command", 6, {});
  move(801, 6, "serving", "stopping", "operator-giveback");
  move(900, 7, "elsewhere", "acquiring", "partner-released");
  tell(901, "command-refused", 0, {});
  EXPECT_EQ(tally_.decisions().size(), 3U);
  EXPECT_EQ(tally_.decisions().at("verdict"), 1U);
  EXPECT_EQ(tally_.decisions().at("command"), 1U);
  EXPECT_EQ(tally_.decisions().at("partner-released"), 1U);
  EXPECT_EQ(tally_.refusals().at("command-refused"), 1U);
  EXPECT_EQ(tally_.evidence().at("rail"), 2U);
  EXPECT_EQ(tally_.verdicts().at("unreachable"), 1U);
}

TEST_F(TheTally, HasOneNameForEveryOperatorWhoConfirmsAFence) {
  for (const char* device : {"ipmi", "root (pid 12)", "root (pid 13)"}) {
    tell(0, "fence-confirmed", 0, {{"result", "confirmed"}, {"device", device}});
  }
  ASSERT_EQ(tally_.fences_size(), 2);
  EXPECT_EQ(tally_.fences(0).results().at("confirmed"), 1U);
  EXPECT_EQ(tally_.fences(1).device(), "operator");
  EXPECT_EQ(tally_.fences(1).results().at("confirmed"), 2U);
}

// What the engine itself records, as hapaird hands it on.
class TheTallyOfAnEngine : public EngineContract {
 protected:
  EngineOutput tell(EngineOutput output) {
    for (const Record& record : output.records) {
      const RecordEntry entry = entry_of({record, 1, boot_, ++number_});
      count_record(entry, tally_);
      steps_.follow(entry, tally_);
    }
    return output;
  }
  double step_ms(const std::string& name) {
    for (const auto& step : tally_.steps()) {
      if (step.failover() && step.step() == name) return static_cast<double>(step.took().sum_ns()) / 1e6;
    }
    return -1;
  }

  Tally tally_;
  StepTimes steps_;
  std::uint64_t number_ = 0;
};

TEST_F(TheTallyOfAnEngine, HasEachStepOfItsTakeover) {
  settle();
  tally_.add_fences()->set_device("ipmi");
  heartbeat::Assessment dead;
  dead.verdict = Verdict::unreachable;
  dead.because = {{now_, "rail ib0", "the CCM's beat moved for the last time"}};
  now_ += milliseconds(30);
  dead.since = now_;
  const EngineOutput claimed = tell(step(PartnerAssessed{dead}));
  ASSERT_TRUE(claimed.persist);
  now_ += milliseconds(2);
  tell(step(Durable{claimed.persist->generation}));
  step(Durable{UINT64_MAX});  // the count of fences
  now_ += milliseconds(200);
  const EngineOutput fenced = tell(step(FenceDone{{FenceResult::confirmed, "ipmi", "", milliseconds(200)}}));
  ASSERT_TRUE(fenced.persist);
  now_ += milliseconds(3);
  tell(step(Durable{fenced.persist->generation}));
  now_ += milliseconds(480);
  tell(step(ActionDone{{0, 0}, ResourceAction::start, {ActionOutcome::succeeded, 0, "", milliseconds(480)}}));
  ASSERT_EQ(state(), PoolState::serving);
  EXPECT_EQ(step_ms("detecting"), 30);
  EXPECT_EQ(step_ms("claiming"), 2);
  EXPECT_EQ(step_ms("fencing"), 200);
  EXPECT_EQ(step_ms("acquiring"), 3);
  EXPECT_EQ(step_ms("starting"), 480);
  EXPECT_EQ(step_ms("all"), 715);
  EXPECT_EQ(tally_.decisions().at("verdict"), 1U);
  EXPECT_EQ(tally_.pools(0).permits().at("fenced"), 1U);
  EXPECT_EQ(tally_.pools(0).failover_wall_us(), 1);
  ASSERT_EQ(tally_.fences_size(), 1);
  EXPECT_EQ(tally_.fences(0).results().at("confirmed"), 1U);
}

TEST(ATallyOfTheNextHapaird, KeepsOnlyWhenAPoolWasTakenLast) {
  RecordEntry record;
  record.set_kind("pool-serving");
  record.set_pool("pool-a");
  record.set_wall_us(77);
  record.add_fields()->set_name("permit");
  record.mutable_fields(0)->set_value("released");
  Tally tally;
  note_failover(record, tally);
  EXPECT_EQ(tally.pools_size(), 0);
  record.mutable_fields(0)->set_value("fenced");
  note_failover(record, tally);
  EXPECT_EQ(tally.pools(0).failover_wall_us(), 77);
  EXPECT_TRUE(tally.pools(0).permits().empty());
}

}  // namespace
}  // namespace hapair::agent
