#include "agent/history/pool_recorder.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hapair::history {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;

// alpha's view of one pool.
class PoolRecorderTest : public testing::Test {
 protected:
  void SetUp() override {
    status_.set_node("alpha");
    status_.set_partner("beta");
    status_.mutable_partner_status()->set_verdict("alive");
    status_.add_pools()->set_name("pool");
    status_.mutable_pools(0)->set_epoch(2);
    status_.mutable_health()->add_pools();
  }

  void see(int ms, const char* state, const char* service, const char* node) {
    status_.mutable_pools(0)->set_state(state);
    status_.mutable_health()->mutable_pools(0)->set_state(service);
    status_.mutable_health()->mutable_pools(0)->set_node(node);
    recorder_.observe({Instant() + ms * 1ms, ms * 1000L + clock_ahead_us_, heard_}, status_);
  }
  void log(const char* kind, std::uint64_t decision, const std::map<std::string, std::string>& fields) {
    control::v1::RecordEntry event;
    event.set_kind(kind);
    event.set_pool("pool");
    event.set_decision(decision);
    for (const auto& [name, value] : fields) {
      control::v1::Field& field = *event.add_fields();
      field.set_name(name);
      field.set_value(value);
    }
    recorder_.note(event);
  }
  std::vector<std::string> spans() {
    std::vector<std::string> lines;
    for (const v1::Span& span : recorder_.take()) {
      std::string line = std::to_string(span.from_wall_us() / 1000) + "-" + std::to_string(span.to_wall_us() / 1000) +
                         " " + v1::Span::State_Name(span.state());
      const v1::Cause& cause = span.cause();
      const std::string kind = span.state() == v1::Span::DOWN ? v1::Cause::Kind_Name(cause.kind()) : "";
      for (const std::string& part : {span.owner(), kind, cause.text(), cause.by(), cause.reason()})
        line += part.empty() ? "" : "|" + part;
      lines.push_back(line);
    }
    return lines;
  }

  control::v1::StatusReply status_;
  PoolRecorder recorder_{{"alpha", "beta"}};
  std::optional<Instant> heard_;
  std::int64_t clock_ahead_us_ = 0;
};

TEST_F(PoolRecorderTest, DoubtBeginsAtThePartnersLastHeartbeat) {
  see(1000, "elsewhere", "serving", "beta");
  heard_ = Instant() + 1500ms;
  status_.mutable_partner_status()->set_verdict("unreachable");
  status_.mutable_partner_status()->set_since_ns(1'600'000'000);
  log("pool-state", 7, {{"event", "partner-down"}, {"to", "claiming"}});
  see(2000, "fencing", "serving", "beta");
  see(3000, "fencing", "unknown", "beta");
  see(4000, "starting", "moving", "alpha");
  see(5000, "serving", "serving", "alpha");
  EXPECT_THAT(spans(), ElementsAre("1000-1500 SERVED|beta", "1500-4000 DOUBTFUL|beta stopped responding",
                                   "4000-5000 DOWN|UNPLANNED|beta stopped responding", "5000-5000 SERVED|alpha"));
}

TEST_F(PoolRecorderTest, AMoveKeepsThePersonAndTheReason) {
  see(1000, "serving", "serving", "alpha");
  log("command", 7, {{"by", "anna"}});
  log("reason", 7, {{"by", "anna"}, {"reason", "new disk"}});
  log("pool-state", 7, {{"event", "operator-giveback"}, {"to", "stopping"}});
  see(2000, "stopping", "moving", "alpha");
  see(3000, "elsewhere", "serving", "beta");
  EXPECT_THAT(spans(), ElementsAre("1000-2000 SERVED|alpha", "2000-3000 DOWN|PLANNED|moved to beta|anna|new disk",
                                   "3000-3000 SERVED|beta"));
}

TEST_F(PoolRecorderTest, AFailedStartEndsAPlannedOutage) {
  log("pool-state", 7, {{"event", "operator-stop"}, {"to", "stopping"}});
  see(1000, "stopping", "moving", "alpha");
  log("pool-state", 8, {{"event", "start-failed"}, {"to", "stopping"}});
  see(2000, "stopping", "not-served", "");
  status_.mutable_pools(0)->set_stopped(true);
  see(3000, "unsettled", "stopped", "");
  EXPECT_THAT(spans(), ElementsAre("1000-2000 DOWN|PLANNED|stopped by an operator",
                                   "2000-3000 DOWN|UNPLANNED|a resource failed to start on alpha"));
}

TEST_F(PoolRecorderTest, AWithdrawnClaimExplainsNoLaterOutage) {
  log("pool-state", 7, {{"event", "partner-down"}, {"to", "claiming"}});
  see(1000, "elsewhere", "serving", "beta");
  see(2000, "elsewhere", "moving", "beta");
  EXPECT_THAT(spans(), ElementsAre("1000-2000 SERVED|beta", "2000-2000 DOWN|UNKNOWN"));
}

TEST_F(PoolRecorderTest, AWithdrawnClaimLeavesAPlannedOutagePlanned) {
  log("pool-state", 7, {{"event", "operator-giveback"}, {"to", "stopping"}});
  see(1000, "stopping", "moving", "alpha");
  log("pool-state", 8, {{"event", "partner-down"}, {"to", "claiming"}});
  see(2000, "fencing", "moving", "beta");
  log("pool-state", 8, {{"event", "partner-back"}, {"to", "elsewhere"}});
  see(3000, "elsewhere", "moving", "beta");
  EXPECT_THAT(spans(), ElementsAre("1000-3000 DOWN|PLANNED|moved to beta"));
}

TEST_F(PoolRecorderTest, APoolInMaintenanceIsNotObserved) {
  see(1000, "serving", "serving", "alpha");
  status_.mutable_pools(0)->set_maintenance(true);
  see(2000, "serving", "serving", "alpha");
  see(3000, "serving", "serving", "alpha");
  EXPECT_THAT(spans(), ElementsAre("1000-2000 SERVED|alpha"));
}

TEST_F(PoolRecorderTest, TheFirstStartIsNoOutage) {
  status_.mutable_pools(0)->set_epoch(1);
  see(1000, "starting", "moving", "alpha");
  see(2000, "serving", "serving", "alpha");
  EXPECT_THAT(spans(), ElementsAre("2000-2000 SERVED|alpha"));
}

TEST_F(PoolRecorderTest, HeldWritesAreAnOutage) {
  status_.mutable_pools(0)->mutable_replication()->set_writes_held(true);
  see(1000, "serving", "serving", "alpha");
  EXPECT_THAT(spans(), ElementsAre("1000-1000 DOWN|UNPLANNED|writes waited for the other copy"));
}

TEST_F(PoolRecorderTest, AStallOrAClockJumpLeavesAGap) {
  for (const int ms : {1000, 2000, 9000, 10'000}) see(ms, "serving", "serving", "alpha");
  clock_ahead_us_ = 60'000'000;
  see(11'000, "serving", "serving", "alpha");
  EXPECT_THAT(spans(), ElementsAre("1000-2000 SERVED|alpha", "9000-10000 SERVED|alpha", "71000-71000 SERVED|alpha"));
}

}  // namespace
}  // namespace hapair::history
