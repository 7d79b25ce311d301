#include <gmock/gmock.h>

#include "tests/unit/agent/proof/fencing/monitor_rig.h"

namespace hapair::agent {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class NoPoisoner final : public Poisoner {
 public:
  bool poison(OnUpdate /*on_update*/) override { return false; }
  void withdraw_poison() override {}
};

class FenceDevices : public MonitorRig {
 protected:
  // An outlet whose state is in a file. It samples the state at once, and answers when NAME.hold does not exist.
  FenceDeviceConfig& outlet(const std::string& name, const std::string& state = "on") {
    set(name, state);
    return add_agent(name, R"(
      [ $ACTION = metadata ] && exit 0
      state=$(cat $0.state); echo "${0##*/} $ACTION" >>$CALLS
      while [ -e $0.hold ]; do sleep 0.01; done
      [ $state = dead ] && { echo "no route: $INPUT" >&2; exit 1; }
      [ $ACTION = status ] || { echo $ACTION >$0.state; exit 0; }
      [ $state = on ] || exit 2)");
  }
  void set(const std::string& name, const std::string& state) { folder_.write(name + ".state", state); }
  void hold(const std::string& name) { folder_.write(name + ".hold", ""); }
  void let_go(const std::string& name) { std::filesystem::remove(folder_ / (name + ".hold")); }

  // Tests every device, and then lets the partner fall silent.
  void test_all(bool partner_alive = true) {
    partner_ = {.alive = partner_alive};
    if (monitor_.size() == 0) monitor_.configure(config_.devices);
    monitor_.test();
    for (std::size_t i = 0; i < monitor_.size(); ++i)
      EXPECT_TRUE(loop_.run_until([&] { return !monitor_.testing(i); }));
    power_is_off();  // gives the monitor a turn
    partner_ = {};
    folder_.write("calls", "");
  }
  bool answer() {
    events_.clear();
    EXPECT_TRUE(
        loop_.run_until([&] { return !events_.empty() && std::holds_alternative<PowerQueried>(events_.back()); }));
    return std::get<PowerQueried>(events_.at(events_.size() - 1)).off;
  }
  bool power_is_off() {
    monitor_.query_power();
    return answer();
  }
  void start_round(Fencer::OnStep on_step = nullptr) {
    report_.reset();
    fencer_.fence(*NodeName::parse("beta"), std::move(on_step),
                  [this](const FenceReport& report) { report_ = report; });
  }
  FenceReport report() {
    EXPECT_TRUE(loop_.run_until([&] { return report_.has_value(); }));
    return report_.value_or(FenceReport{});
  }
  FenceReport fence() {
    start_round();
    return report();
  }
  void wait_for_call(const std::string& call) {
    ASSERT_TRUE(loop_.run_until([&] { return calls().ends_with(call + "\n"); }));
  }

  NoPoisoner poisoner_;
  Fencer fencer_{runner_, loop_.get(), clock_, config_, poisoner_, monitor_};
  std::optional<FenceReport> report_;
};

TEST_F(FenceDevices, OffIsProofOnlyWhenEveryDeviceOfALevelSaysSo) {
  outlet("a");
  outlet("b").level = 1;
  test_all();
  set("a", "off");
  EXPECT_FALSE(power_is_off());
  set("b", "off");
  EXPECT_TRUE(power_is_off());
  EXPECT_EQ(fence().result, FenceResult::confirmed);
  EXPECT_THAT(calls(), testing::Not(HasSubstr(" off")));
}

TEST_F(FenceDevices, ADeviceThatHangsDoesNotDelayTheProofOfAnotherLevel) {
  outlet("bmc").timeout = std::chrono::hours(1);
  outlet("pdu");
  test_all();
  hold("bmc");
  set("pdu", "off");
  EXPECT_TRUE(power_is_off());
}

TEST_F(FenceDevices, AQueryThatBeganEarlierIsNoProof) {
  outlet("a");
  test_all();
  set("a", "off");
  hold("a");
  monitor_.test();
  wait_for_call("a status");
  set("a", "on");
  monitor_.query_power();
  let_go("a");
  EXPECT_FALSE(answer());
}

TEST_F(FenceDevices, AlreadyOffIsNoProofFromAnUnverifiedDevice) {
  outlet("a");
  test_all(false);
  set("a", "off");
  EXPECT_FALSE(power_is_off());
  EXPECT_THAT(fence().reason, HasSubstr("which is no proof"));
  set("a", "on");
  EXPECT_EQ(fence().result, FenceResult::confirmed) << "it was seen to switch";
}

TEST_F(FenceDevices, OneThatReadsOffForALivePartnerIsNotUsedUntilItReadsOnForOne) {
  outlet("a", "off");
  test_all();
  EXPECT_FALSE(power_is_off());
  set("a", "on");
  EXPECT_EQ(fence().result, FenceResult::failed) << "the outlet may feed another machine";
  EXPECT_EQ(calls(), "a status\n");
  test_all();
  EXPECT_THAT(reported_, ElementsAre(DeviceHealth::untrusted, DeviceHealth::ok));
}

TEST_F(FenceDevices, TrustSurvivesAReloadUnlessTheOptionsChange) {
  outlet("a");
  test_all();
  set("a", "off");
  config_.devices[0].timeout *= 2;
  monitor_.configure(config_.devices);
  EXPECT_TRUE(power_is_off());
  config_.devices[0].options[1].second = "7";
  monitor_.configure(config_.devices);
  EXPECT_FALSE(power_is_off());
}

TEST_F(FenceDevices, AFailureKeepsItsOutputWithoutSecretsAndItsEndIsReported) {
  outlet("a", "dead").options.emplace_back("pasword", "hunter2");
  test_all();
  for (const std::string& text : {monitor_.device(0).problem(), fence().reason}) {
    EXPECT_THAT(text, HasSubstr("no route: action=status ip=10.0.0.9 plug=beta pasword=[redacted]"));
  }
  set("a", "on");
  EXPECT_FALSE(power_is_off());
  EXPECT_TRUE(std::holds_alternative<FenceDeviceBack>(events_.front()));
}

TEST_F(FenceDevices, AnAgentThatNeedsUnfencingIsNeverCalled) {
  outlet("fence_mpath");
  test_all();
  EXPECT_THAT(fence().reason, HasSubstr("\"type\": \"scsi\""));
  EXPECT_EQ(calls(), "");
}

TEST_F(FenceDevices, AnOldSbdMessageIsNoProofAndIsSentAgain) {
  outlet("fence_sbd").options.emplace_back("sbd_path", folder_.write_script("sbd", "echo 'Timeout (msgwait)  : 60'"));
  test_all();
  EXPECT_EQ(monitor_.device(0).config().timeout, std::chrono::seconds(70));
  set("fence_sbd", "off");
  EXPECT_FALSE(power_is_off());
  EXPECT_EQ(fence().result, FenceResult::confirmed);
  EXPECT_EQ(calls(), "fence_sbd status\nfence_sbd on\nfence_sbd off\nfence_sbd status\n");
}

TEST_F(FenceDevices, ARoundIsCancelledUpToTheMomentOfThePowerOff) {
  outlet("a").delay = std::chrono::milliseconds(1);
  test_all();
  start_round();
  fencer_.cancel(false);
  EXPECT_EQ(report().result, FenceResult::failed);
  for (const auto kind : {FenceStep::Kind::waiting, FenceStep::Kind::acting}) {
    start_round([&](const FenceStep& step) {
      if (step.kind == kind) fencer_.cancel(false);
    });
    EXPECT_EQ(report().result, FenceResult::failed);
  }
  EXPECT_EQ(calls(), "a status\n");
}

TEST_F(FenceDevices, APowerOffThatWasSentIsAwaited) {
  outlet("a");
  test_all();
  start_round([&](const FenceStep& step) {
    if (step.kind == FenceStep::Kind::acting) hold("a");
  });
  wait_for_call("a off");
  fencer_.cancel(true);
  let_go("a");
  EXPECT_EQ(report().result, FenceResult::confirmed);
}

TEST_F(FenceDevices, ACancelledLevelSparesTheSecondOutletAndRestoresTheFirst) {
  config_.off_time = std::chrono::milliseconds(1);
  outlet("a");
  outlet("b").level = 1;
  test_all();
  start_round([&](const FenceStep& step) {
    if (step.kind == FenceStep::Kind::checking) fencer_.cancel(false);
  });
  EXPECT_EQ(report().result, FenceResult::failed);
  fencer_.undo_incomplete_levels();
  wait_for_call("a on");
  EXPECT_EQ(calls(), "a status\na off\na status\na on\n");
}

TEST_F(FenceDevices, AnOutletOfAnEarlierRoundIsRestoredUnlessItsLevelIsCompleted) {
  config_.off_time = std::chrono::milliseconds(1);
  outlet("a");
  outlet("b", "dead").level = 1;
  test_all();
  for (int round = 0; round < 2; ++round) EXPECT_EQ(fence().result, FenceResult::failed);
  fencer_.undo_incomplete_levels();
  ASSERT_TRUE(loop_.run_until([&] { return fencer_.at_rest(); }));
  EXPECT_THAT(calls(), testing::EndsWith("a on\n"));

  EXPECT_EQ(fence().result, FenceResult::failed);
  fencer_.undo_incomplete_levels();
  set("b", "on");
  EXPECT_EQ(fence().result, FenceResult::confirmed);
  EXPECT_TRUE(fencer_.at_rest()) << "nothing is switched on for a fenced partner";
}

TEST_F(FenceDevices, APowerOffThatWouldOutlastItsTurnWaitsForTheNextOne) {
  using std::chrono::hours;
  outlet("a");
  test_all();
  const Turns turns{
      .first = clock_.now() - std::chrono::seconds(6), .length = std::chrono::seconds(25), .period = hours(1)};
  bool deferred = false;
  fencer_.fence(
      *NodeName::parse("beta"), [&](const FenceStep& step) { deferred |= step.kind == FenceStep::Kind::deferred; },
      [this](const FenceReport& report) { report_ = report; }, {turns});
  ASSERT_TRUE(loop_.run_until([&] { return deferred; }));
  set("a", "off");
  EXPECT_TRUE(power_is_off()) << "the device is polled meanwhile";
  fencer_.cancel(false);
  EXPECT_EQ(report().result, FenceResult::failed);
  EXPECT_THAT(calls(), testing::Not(HasSubstr(" off")));
}

TEST_F(FenceDevices, AFenceMeasuresTheDeviceAndThatSurvivesARestart) {
  outlet("a");
  test_all();
  EXPECT_GT(split_times(monitor_.states()).acting, kUnmeasuredOff);
  EXPECT_EQ(fence().result, FenceResult::confirmed);
  power_is_off();
  monitor_.configure(config_.devices);
  EXPECT_TRUE(monitor_.states().front()->plan().measured_off);
}

TEST_F(FenceDevices, AnOutletThatIsOffBesideAnotherKeepsItsTrustAndStaysOff) {
  config_.off_time = std::chrono::milliseconds(1);
  outlet("a").action = FenceAction::reboot;
  outlet("b").level = 1;
  test_all();
  set("a", "off");
  test_all();
  EXPECT_THAT(monitor_.device(0).problem(), HasSubstr("another power supply"));
  EXPECT_EQ(fence().result, FenceResult::confirmed);
  EXPECT_TRUE(fencer_.at_rest()) << "nothing is switched on";
  test_all();
  EXPECT_EQ(fence().result, FenceResult::failed) << "both read off for a live partner";
}

TEST_F(FenceDevices, AHypervisorIsNotPolledForProof) {
  outlet("fence_virsh");
  test_all();
  set("fence_virsh", "off");
  EXPECT_FALSE(power_is_off());
  EXPECT_EQ(fence().result, FenceResult::confirmed);
}

TEST_F(FenceDevices, OneThatThePartnerNamesTooIsNotUsedEvenAfterARestart) {
  outlet("a");
  config_.devices[0].address = "10.0.0.9";
  monitor_.configure(config_.devices);
  test_all();
  monitor_.compare_targets({0, target_digest(config_.devices[0])});
  power_is_off();
  monitor_.configure(config_.devices);
  EXPECT_EQ(monitor_.device(0).health(), DeviceHealth::misconfigured);
  EXPECT_THAT(fence().reason, HasSubstr("names the same BMC or outlet"));
  monitor_.compare_targets({1, 2});
  EXPECT_EQ(fence().result, FenceResult::confirmed);
}

TEST_F(FenceDevices, IpmitoolIsInterruptedAndTriesCipherThreeIfTheBmcIgnoresItsQuery) {
  FenceDeviceConfig& bmc = add_agent("ipmitool", R"(
    [[ $* = *"-C 3"* ]] && { echo 'Chassis Power is on'; exit 0; }
    trap ': >$0.closed; exit 1' INT
    sleep 600)");
  bmc.kind = FenceKind::ipmi;
  bmc.timeout = std::chrono::seconds(2);
  test_all();
  EXPECT_TRUE(std::filesystem::exists(bmc.program + ".closed"));
  EXPECT_EQ(monitor_.device(0).health(), DeviceHealth::ok);
}

TEST_F(FenceDevices, IpmitoolFindsAShortVendorListInItsHome) {
  FenceDeviceConfig& bmc = add_agent("ipmitool", R"(
    grep -q Reserved $HOME/.local/usr/share/misc/enterprise-numbers.txt || exit 1
    [ "${!#}" = off ] && : >$0.off
    [ -e $0.off ] && echo 'Chassis Power is off' || echo 'Chassis Power is on')");
  bmc.kind = FenceKind::ipmi;
  bmc.home = bmc.program + ".home";
  monitor_.configure(config_.devices);
  const FenceReport fenced = fence();
  EXPECT_EQ(fenced.result, FenceResult::confirmed) << fenced.reason;
}

TEST_F(FenceDevices, IpmiAwaitsAPowerOffWhoseReplyWasLost) {
  add_agent("ipmitool", R"(
    echo "$*" >>$CALLS
    [ "${!#}" = off ] && exit 1
    [ $(wc -l <$CALLS) -gt 3 ] && echo 'Chassis Power is off' || echo 'Chassis Power is on')")
      .kind = FenceKind::ipmi;
  monitor_.configure(config_.devices);
  EXPECT_EQ(fence().result, FenceResult::confirmed);
}

TEST_F(FenceDevices, IpmiWaitsUntilThePowerHasDroppedAndKeepsThePasswordOffTheCommandLine) {
  FenceDeviceConfig& bmc = add_agent("ipmitool", R"(
    [ "$IPMI_PASSWORD" = hunter2 ] || exit 1
    echo "$*" >>$CALLS
    [ $(wc -l <$CALLS) -gt 3 ] && echo 'Chassis Power is off' || echo 'Chassis Power is on')");
  bmc.kind = FenceKind::ipmi;
  bmc.options = {{"ip", "bmc"}, {"password", "hunter2"}};
  monitor_.configure(config_.devices);
  EXPECT_EQ(fence().result, FenceResult::confirmed);
  const std::string call = "-I lanplus -H bmc -E chassis power ";
  EXPECT_EQ(calls(), call + "status\n" + call + "off\n" + call + "status\n" + call + "status\n");
}

}  // namespace
}  // namespace hapair::agent
