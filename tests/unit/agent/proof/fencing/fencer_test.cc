#include "agent/proof/fencing/fencer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <utility>
#include <vector>

#include "tests/unit/agent/proof/fencing/monitor_rig.h"

namespace hapair::agent {
namespace {

using std::chrono::milliseconds;
using testing::ElementsAre;
using testing::HasSubstr;

// The end of an agent that does what it is asked for.
constexpr const char* kTellsOff = "[ $ACTION = status ] && exit 2; exit 0";

// This node's CCM, as far as a fence by poison knows it.
class FakePoisoner final : public Poisoner {
 public:
  bool poison(OnUpdate on_news) override {
    if (!there) return false;
    ++orders;
    on_news_ = std::move(on_news);
    return true;
  }
  void withdraw_poison() override { on_news_ = nullptr; }
  void tell(ccm::PoisonProgress progress, ccm::PoisonReason reason = ccm::PoisonReason::none, bool lost = false) {
    const OnUpdate on_news = on_news_;
    PoisonUpdate news;
    news.progress = progress;
    news.reason = reason;
    news.own_ccm_lost = lost;
    if (on_news) on_news(news);
  }
  [[nodiscard]] bool waits() const { return on_news_ != nullptr; }

  bool there = true;
  int orders = 0;

 private:
  OnUpdate on_news_;
};

class AFencer : public MonitorRig {
 protected:
  // It reads on before each power-off. `body` answers every other call, and calls() lists those.
  FenceDeviceConfig& add_device(const std::string& name, const std::string& body) {
    return add_agent(name,
                     "case $ACTION in off) touch $0.sent ;; status) rm $0.sent 2>/dev/null || exit 0 ;; esac\n"
                     "echo \"${0##*/} $ACTION\" >>$CALLS\n" +
                         body);
  }
  void begin(Fencer::OnStep on_step, Fencer::Done done) {
    if (fencer_.at_rest()) monitor_.configure(config_.devices);
    for (const FenceDeviceConfig& device : config_.devices) std::filesystem::remove(folder_ / (device.name + ".sent"));
    fencer_.fence(*NodeName::parse("beta"), std::move(on_step), std::move(done));
  }
  FenceReport fence() {
    std::optional<FenceReport> report;
    steps_.clear();
    begin(
        [this](const FenceStep& step) {
          const std::string sentence = sentence_of(step);
          steps_.push_back(sentence.substr(0, sentence.find(" after ")));
        },
        [&](const FenceReport& given) { report = given; });
    EXPECT_FALSE(report) << "the answer came from inside fence()";
    EXPECT_TRUE(loop_.run_until([&] { return report.has_value(); }));
    EXPECT_TRUE(fencer_.idle());
    return report.value_or(FenceReport{});
  }

  FakePoisoner poisoner_;
  Fencer fencer_{runner_, loop_.get(), clock_, config_, poisoner_, monitor_};
  std::vector<std::string> steps_;
};

TEST_F(AFencer, GivesADeviceItsArguments) {
  add_device("disks", "echo \"$@\" >" + (folder_ / "arguments") + "; [ $ACTION = status ] && exit 2; exit 0")
      .arguments = {"fence", "--", "/dev/one"};
  EXPECT_EQ(fence().result, FenceResult::confirmed);
  EXPECT_EQ(test::content_of(folder_ / "arguments"), "fence -- /dev/one\n");
}

TEST_F(AFencer, ConfirmsWhenTheDeviceSaysOffAfterwards) {
  add_device("power", "echo \"$INPUT\" >" + (folder_ / "input") + "; [ $ACTION = status ] && exit 2; exit 0");
  const FenceReport report = fence();
  EXPECT_EQ(report.result, FenceResult::confirmed);
  EXPECT_EQ(report.device, "power");
  EXPECT_EQ(report.reason, "");
  EXPECT_EQ(calls(), "power off\npower status\n");
  EXPECT_EQ(test::content_of(folder_ / "input"), "action=status\nip=10.0.0.9\nplug=beta\n");
  EXPECT_THAT(steps_, ElementsAre("power: running", "power: reported success; verifying the status",
                                  "power: result confirmed"));
}

TEST_F(AFencer, SaysWhetherOnlyTheDisksWereTaken) {
  add_device("fence_brocade", kTellsOff);
  EXPECT_TRUE(fence().by_disks) << "the partner may run on";
  add_device("power", kTellsOff).level = 1;
  EXPECT_FALSE(fence().by_disks);
}

TEST_F(AFencer, ProvesARebootByThatItWasOffAndSwitchesOnAfterwards) {
  config_.off_time = milliseconds(1);
  add_device("power", kTellsOff).action = FenceAction::reboot;
  EXPECT_EQ(fence().result, FenceResult::confirmed);
  ASSERT_TRUE(loop_.run_until([&] { return steps_.size() == 4; }));
  EXPECT_EQ(calls(), "power off\npower status\npower on\n");
  EXPECT_EQ(steps_.back(), "power: powered on again");
}

TEST_F(AFencer, DoesNotBelieveARebootThatWasNeverOff) {
  add_device("power", "exit 0").action = FenceAction::reboot;
  const FenceReport report = fence();
  EXPECT_EQ(report.result, FenceResult::failed);
  EXPECT_THAT(report.reason, HasSubstr("\"status\" reports that beta is still on"));
}

TEST_F(AFencer, SaysWhatItCouldNotSwitchOnAgain) {
  config_.off_time = milliseconds(1);
  add_device("power", "[ $ACTION = on ] && { echo no route >&2; exit 1; }; [ $ACTION = status ] && exit 2; exit 0")
      .action = FenceAction::reboot;
  EXPECT_EQ(fence().result, FenceResult::confirmed);
  ASSERT_TRUE(loop_.run_until([&] { return steps_.size() == 4; }));
  EXPECT_THAT(steps_.back(), HasSubstr("power: the partner may still be off, because powering it on failed: \"on\" "
                                       "exited with code 1: no route; check it and power it on manually"));
}

TEST_F(AFencer, RepeatsARefusedPowerOnAfterTheOtherDevices) {
  config_.off_time = milliseconds(1);
  add_device("one", std::string("[ $ACTION = on ] && mkdir $0.busy 2>/dev/null && exit 1; ") + kTellsOff);
  add_device("two", kTellsOff);
  for (FenceDeviceConfig& device : config_.devices) {
    device.action = FenceAction::cycle;
    device.level = 1;
  }
  EXPECT_EQ(fence().result, FenceResult::confirmed);
  ASSERT_TRUE(loop_.run_until([&] { return fencer_.at_rest(); }));
  EXPECT_THAT(calls(), testing::EndsWith("one on\ntwo on\none on\n"));
  EXPECT_EQ(steps_.back(), "one: powered on again");
}

// A late "on" would undo the "off" that follows it.
TEST_F(AFencer, BeginsNoRoundWhileADeviceIsSwitchedOn) {
  config_.off_time = milliseconds(1);
  add_device("power", "if [ $ACTION = on ]; then until [ -e " + (folder_ / "go") +
                          " ]; do sleep 0.01; done; echo 'is on' >>" + (folder_ / "calls") + "; fi; " + kTellsOff)
      .action = FenceAction::reboot;
  EXPECT_EQ(fence().result, FenceResult::confirmed);
  ASSERT_TRUE(loop_.run_until([&] { return calls().ends_with("power on\n"); }));
  bool confirmed = false;
  begin(nullptr, [&](const FenceReport& report) { confirmed = report.result == FenceResult::confirmed; });
  folder_.write("go", "");
  ASSERT_TRUE(loop_.run_until([&] { return confirmed; }));
  EXPECT_EQ(calls(), "power off\npower status\npower on\nis on\npower off\npower status\n");
}

TEST_F(AFencer, ConfirmsALevelOnlyWhenEachOfItsDevicesDoes) {
  add_device("pdu-a", kTellsOff);
  add_device("pdu-b", kTellsOff).level = 1;
  add_device("last", kTellsOff);
  const FenceReport report = fence();
  EXPECT_EQ(report.result, FenceResult::confirmed);
  EXPECT_EQ(report.device, "pdu-b");
  EXPECT_EQ(calls(), "pdu-a off\npdu-a status\npdu-b off\npdu-b status\n");
}

TEST_F(AFencer, TriesTheNextLevelWhereOneDeviceDoesNotConfirm) {
  add_device("pdu-a", kTellsOff);
  add_device("pdu-b", "exit 1").level = 1;
  add_device("pdu-c", kTellsOff).level = 1;
  add_device("last", "exit 1");
  const FenceReport report = fence();
  EXPECT_EQ(report.result, FenceResult::failed) << "one outlet of two that is off proves nothing";
  EXPECT_EQ(
      report.reason,
      "pdu-b: \"off\" exited with code 1 (confirmed, but not enough alone: pdu-a); last: \"off\" exited with code 1");
  EXPECT_EQ(calls(), "pdu-a off\npdu-a status\npdu-b off\nlast off\nlast status\n");
}

// On between two offs would leave a partner with two power supplies running all the time.
TEST_F(AFencer, RebootsOverSeveralOutletsByAllOffThenAllOn) {
  config_.off_time = milliseconds(1);
  add_device("pdu-a", kTellsOff).action = FenceAction::reboot;
  add_device("pdu-b", kTellsOff).action = FenceAction::reboot;
  config_.devices[1].level = 1;
  EXPECT_EQ(fence().result, FenceResult::confirmed);
  ASSERT_TRUE(loop_.run_until([&] { return steps_.size() == 8; }));
  EXPECT_EQ(calls(), "pdu-a off\npdu-a status\npdu-b off\npdu-b status\npdu-a on\npdu-b on\n");
}

TEST_F(AFencer, SwitchesOnAgainWhatARebootThatWasNotConfirmedLeftOff) {
  config_.off_time = milliseconds(1);
  add_device("pdu-a", kTellsOff).action = FenceAction::reboot;
  add_device("pdu-b", "exit 0").level = 1;
  EXPECT_EQ(fence().result, FenceResult::failed);
  ASSERT_TRUE(loop_.run_until([&] { return calls().ends_with("pdu-a on\n"); }));
}

TEST_F(AFencer, MayBeAbandonedByWhoeverHearsOfAStep) {
  add_device("power", kTellsOff);
  for (const FenceStep::Kind kind : {FenceStep::Kind::acting, FenceStep::Kind::checking, FenceStep::Kind::answered}) {
    bool heard = false;
    begin(
        [&](const FenceStep& step) {
          if (step.kind != kind) return;
          heard = true;
          fencer_.abandon();
        },
        [](const FenceReport&) { ADD_FAILURE() << "abandoned"; });
    EXPECT_TRUE(loop_.run_until([&] { return heard; }));
    EXPECT_TRUE(fencer_.idle());
  }
}

TEST_F(AFencer, DoesNotBelieveADeviceThatLies) {
  add_device("power", "exit 0");
  const FenceReport report = fence();
  EXPECT_EQ(report.result, FenceResult::failed);
  EXPECT_THAT(report.reason, HasSubstr("power: \"off\" succeeded, but \"status\" reports that beta is still on"));
}

TEST_F(AFencer, TakesAStatusWithoutAnAnswerForUnknown) {
  add_device("power", "[ $ACTION = status ] && { echo no route >&2; exit 1; }; exit 0");
  const FenceReport report = fence();
  EXPECT_EQ(report.result, FenceResult::unknown);
  EXPECT_EQ(report.reason, "power: \"off\" succeeded, but \"status\" exited with code 1: no route");
}

TEST_F(AFencer, TakesAnAgentThatSaysNoForFailed) {
  add_device("power", "echo 'Unable to connect/login to fencing device' >&2; exit 1");
  const FenceReport report = fence();
  EXPECT_EQ(report.result, FenceResult::failed);
  EXPECT_EQ(report.reason, "power: \"off\" exited with code 1: Unable to connect/login to fencing device");
}

// "Timed out waiting to power OFF" is that exit code too.
TEST_F(AFencer, TakesOneThatSaysNoAndIsOffForUnknown) {
  add_device("power", "[ $ACTION = status ] && exit 2; echo 'Timed out' >&2; exit 1");
  const FenceReport report = fence();
  EXPECT_EQ(report.result, FenceResult::unknown);
  EXPECT_EQ(report.reason, "power: \"off\" exited with code 1: Timed out, but \"status\" reports that beta is now off");
}

TEST_F(AFencer, TakesAnAgentThatHangsForUnknown) {
  add_device("power", "sleep 600").timeout = milliseconds(1000);
  const FenceReport report = fence();
  EXPECT_EQ(report.result, FenceResult::unknown);
  EXPECT_THAT(report.reason, HasSubstr("power: \"off\" gave no answer ("));
}

TEST_F(AFencer, TakesAnAgentThatDiesForUnknown) {
  add_device("power", "kill -KILL $$");
  const FenceReport report = fence();
  EXPECT_EQ(report.result, FenceResult::unknown);
  EXPECT_EQ(report.reason, "power: \"off\" was killed by SIGKILL");
}

TEST_F(AFencer, TakesAnExitCodeThatNobodyKnowsForUnknown) {
  add_device("power", "exit 42");
  EXPECT_EQ(fence().result, FenceResult::unknown);
}

TEST_F(AFencer, TriesTheNextDeviceUntilOneConfirms) {
  add_device("first", "exit 1");
  add_device("second", "sleep 600").timeout = milliseconds(1000);
  add_device("third", "[ $ACTION = status ] && exit 2; exit 0");
  add_device("fourth", "exit 0");
  const FenceReport report = fence();
  EXPECT_EQ(report.result, FenceResult::confirmed);
  EXPECT_EQ(report.device, "third");
  EXPECT_EQ(calls(), "first off\nsecond off\nthird off\nthird status\n");
}

TEST_F(AFencer, IsUnknownWhenOneDeviceWasAndNoneConfirmed) {
  add_device("first", "exit 42");
  add_device("second", "exit 1");
  const FenceReport report = fence();
  EXPECT_EQ(report.result, FenceResult::unknown);
  EXPECT_EQ(report.device, "second");
  EXPECT_EQ(report.reason, "first: \"off\" exited with code 42; second: \"off\" exited with code 1");
  EXPECT_THAT(steps_,
              ElementsAre("first: running", "first: result unknown", "second: running", "second: result failed"));
}

TEST_F(AFencer, TakesAnAgentThatIsNotThereForFailed) {
  add_device("power", "exit 0").program = folder_ / "missing";
  const FenceReport report = fence();
  EXPECT_EQ(report.result, FenceResult::failed);
  EXPECT_THAT(report.reason, HasSubstr("missing could not be started: No such file or directory"));
}

TEST_F(AFencer, WaitsItsDelayFirst) {
  add_device("power", kTellsOff);
  config_.devices[0].delay = milliseconds(50);
  const FenceReport report = fence();
  EXPECT_EQ(report.result, FenceResult::confirmed);
  EXPECT_THAT(steps_, ElementsAre("power: waiting for its configured delay", "power: running",
                                  "power: reported success; verifying the status", "power: result confirmed"));
}

TEST_F(AFencer, RunsNothingBeforeItsDelayIsOver) {
  add_device("power", kTellsOff);
  config_.devices[0].delay = std::chrono::hours(1);
  begin([this](const FenceStep& step) { steps_.push_back(sentence_of(step)); },
        [](const FenceReport&) { ADD_FAILURE() << "an answer before the delay was over"; });
  ASSERT_TRUE(loop_.run_until([this] { return !steps_.empty(); }));
  for (int turn = 0; turn < 5; ++turn) ASSERT_GE(sd_event_run(loop_.get(), 1000), 0);
  EXPECT_THAT(steps_, ElementsAre("power: waiting for its configured delay"));
  EXPECT_FALSE(fencer_.idle());
  fencer_.abandon();
}

TEST_F(AFencer, WithoutDevicesFails) {
  const FenceReport report = fence();
  EXPECT_EQ(report.result, FenceResult::failed);
  EXPECT_EQ(report.reason, "no fence device is configured");
}

TEST_F(AFencer, MayBeAbandonedAndUsedAgain) {
  add_device("power", "[ -e " + (folder_ / "again") + " ] || sleep 600; " + kTellsOff);
  begin(nullptr, [](const FenceReport&) { FAIL() << "abandoned"; });
  EXPECT_FALSE(fencer_.idle());
  ASSERT_TRUE(loop_.run_until([&] { return calls() == "power off\n"; }));
  fencer_.abandon();
  EXPECT_TRUE(fencer_.idle());
  folder_.write("again", "");
  EXPECT_EQ(fence().result, FenceResult::confirmed);
}

TEST_F(AFencer, MayBeginTheNextRoundFromItsAnswer) {
  add_device("power", "exit 1");
  int rounds = 0;
  std::function<void(const FenceReport&)> again = [&](const FenceReport&) {
    if (++rounds < 3) begin(nullptr, again);
  };
  begin(nullptr, again);
  EXPECT_TRUE(loop_.run_until([&] { return rounds == 3; }));
  EXPECT_TRUE(fencer_.idle());
}

class AFencerByPoison : public AFencer {
 protected:
  AFencerByPoison() {
    FenceDeviceConfig device;
    device.name = "rails";
    device.kind = FenceKind::poison;
    device.timeout = std::chrono::seconds(20);
    config_.devices.push_back(device);
  }
  // A round in which the CCM tells this, one after the other.
  FenceReport fence_and_hear(const std::vector<PoisonUpdate>& all) {
    std::optional<FenceReport> report;
    steps_.clear();
    begin(
        [this](const FenceStep& step) {
          const std::string sentence = sentence_of(step);
          steps_.push_back(sentence.substr(0, sentence.find(" after ")));
        },
        [&](const FenceReport& given) { report = given; });
    EXPECT_TRUE(loop_.run_until([&] { return poisoner_.waits() || report.has_value(); }));
    for (const PoisonUpdate& news : all) poisoner_.tell(news.progress, news.reason, news.own_ccm_lost);
    EXPECT_TRUE(loop_.run_until([&] { return report.has_value(); }));
    EXPECT_FALSE(poisoner_.waits()) << "an order that is over is withdrawn";
    return report.value_or(FenceReport{});
  }
  static PoisonUpdate told(ccm::PoisonProgress progress) {
    PoisonUpdate news;
    news.progress = progress;
    return news;
  }
};

TEST_F(AFencerByPoison, ConfirmsWhatThePartnerItselfAnswers) {
  using ccm::PoisonProgress;
  const FenceReport report =
      fence_and_hear({told(PoisonProgress::written), told(PoisonProgress::accepted), told(PoisonProgress::stopped)});
  EXPECT_EQ(report.result, FenceResult::confirmed);
  EXPECT_TRUE(report.by_partner);
  EXPECT_EQ(report.device, "rails");
  EXPECT_THAT(steps_, ElementsAre("rails: ordering the partner to stop all pools",
                                  "rails: the partner accepted the order and is stopping its pools",
                                  "rails: result confirmed"));
}

TEST_F(AFencerByPoison, NothingButThatAnswerConfirms) {
  using ccm::PoisonProgress;
  const std::pair<PoisonProgress, FenceResult> ends[] = {
      {PoisonProgress::cannot, FenceResult::unknown},    {PoisonProgress::lost, FenceResult::unknown},
      {PoisonProgress::restarted, FenceResult::unknown}, {PoisonProgress::rebooted, FenceResult::unknown},
      {PoisonProgress::no_rail, FenceResult::failed},    {PoisonProgress::not_known, FenceResult::failed}};
  for (const auto& [progress, result] : ends) {
    const FenceReport report = fence_and_hear({told(PoisonProgress::written), told(progress)});
    EXPECT_EQ(report.result, result) << report.reason;
    EXPECT_FALSE(report.by_partner);
    EXPECT_THAT(report.reason, HasSubstr("beta"));
  }
  EXPECT_THAT(fence_and_hear({told(PoisonProgress::not_known)}).reason, HasSubstr("does not support poison"));
  PoisonUpdate lost;
  lost.own_ccm_lost = true;
  EXPECT_EQ(fence_and_hear({told(PoisonProgress::accepted), lost}).result, FenceResult::unknown);
}

TEST_F(AFencerByPoison, IsUnknownWhereThePartnerDoesNotAnswerInTime) {
  config_.devices[0].timeout = milliseconds(50);
  const FenceReport report = fence_and_hear({told(ccm::PoisonProgress::accepted)});
  EXPECT_EQ(report.result, FenceResult::unknown);
  EXPECT_THAT(report.reason, HasSubstr("did not answer within timeout_ms"));
}

TEST_F(AFencerByPoison, FailsWithoutTheOwnCcmAndGoesOnToTheNextDevice) {
  poisoner_.there = false;
  EXPECT_EQ(fence().result, FenceResult::failed);
  add_device("power", "[ $ACTION = status ] && exit 2; exit 0");
  const FenceReport report = fence();
  EXPECT_EQ(report.result, FenceResult::confirmed);
  EXPECT_EQ(report.device, "power");
  EXPECT_FALSE(report.by_partner);
  EXPECT_EQ(poisoner_.orders, 0);
}

TEST_F(AFencerByPoison, AwaitsTheAnswerOfACancelledRoundUntilTheOrderIsWithdrawn) {
  std::optional<FenceResult> result;
  begin(nullptr, [&](const FenceReport& report) { result = report.result; });
  ASSERT_TRUE(loop_.run_until([&] { return poisoner_.waits(); }));
  fencer_.cancel(false);
  EXPECT_TRUE(poisoner_.waits());
  fencer_.cancel(true);
  EXPECT_FALSE(poisoner_.waits());
  EXPECT_TRUE(loop_.run_until([&] { return result == FenceResult::unknown; }));
}

TEST_F(AFencerByPoison, WithdrawsItsOrderWhereTheRoundIsAbandoned) {
  begin(nullptr, [](const FenceReport&) { ADD_FAILURE(); });
  ASSERT_TRUE(loop_.run_until([&] { return poisoner_.waits(); }));
  fencer_.abandon();
  EXPECT_FALSE(poisoner_.waits());
  EXPECT_TRUE(fencer_.idle());
}

}  // namespace
}  // namespace hapair::agent
