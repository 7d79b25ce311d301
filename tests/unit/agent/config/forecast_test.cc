#include "agent/config/forecast.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "agent/config/lease_times.h"
#include "agent/config/limits.h"
#include "agent/config/takeover_timeline.h"
#include "agent/config/uncovered.h"
#include "tests/unit/golden_text.h"

namespace hapair::agent {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

using enum FailureKind;

enum class Recovery { automatic, manual, not_listed };
using enum Recovery;

class AForecast : public ::testing::Test {
 protected:
  AForecast() {
    config_.pair.node = *NodeName::parse("alpha");
    config_.pair.partner = *NodeName::parse("beta");
    config_.pair.pace = milliseconds(10);
    config_.pair.operation_deadline = milliseconds(50);
    config_.heartbeat = {.floor = milliseconds(30), .ceiling = milliseconds(500), .agent_floor = milliseconds(60)};
    config_.takeover = {.hold = milliseconds(25),
                        .agent_silent = seconds(30),
                        .ccm_silent = seconds(30),
                        .storage_stalled = std::nullopt,
                        .reboot_silent = seconds(180),
                        .silence = seconds(4)};
    config_.fencing.attempts = 3;
    config_.fencing.retry = seconds(2);
    add_device("power");
    PoolConfig pool{.name = *PoolName::parse("pool-b"), .home = config_.pair.partner, .resources = {}};
    pool.resources.resize(2);
    for (ResourceConfig& resource : pool.resources) resource.start_timeout = seconds(60);
    config_.pools.push_back(pool);
  }

  void add_device(const std::string& name) {
    config_.fencing.devices.push_back({.name = name,
                                       .program = "",
                                       .options = {},
                                       .timeout = seconds(20),
                                       .delay = seconds(1),
                                       .level = static_cast<int>(config_.fencing.devices.size()) + 1});
  }
  void add_channel(const char* name, const std::string& device, Duration pace) {
    ccm::NetworkConfig network;
    network.name = *NetworkName::parse(name);
    network.device = device;
    network.pace = pace;
    config_.pair.networks.push_back(network);
  }
  void use_leases(ArbiterKind arbiter, Duration duration) {
    config_.arbiter = arbiter;
    config_.lease = {.duration = duration, .stop = seconds(10)};
    config_.pair.watchdog = {.device = "/dev/watchdog0", .timeout = seconds(10), .pretimeout = {}};
  }
  Recovery of(FailureKind kind) {
    const std::vector<Forecast> rows = forecast(config_);
    const auto row = std::ranges::find(rows, kind, &Forecast::kind);
    return row == rows.end() ? Recovery::not_listed : row->by_itself ? Recovery::automatic : Recovery::manual;
  }
  // The whole forecast for the current configuration against forecast/NAME.txt.
  void expect_text(const std::string& name) {
    std::string text;
    for (const Forecast& row : forecast(config_)) {
      text += fmt::format("{} ({}): {}\n  {}\n", text_of(row.kind), row.by_itself ? "automatic" : "manual", row.failure,
                          row.outcome);
    }
    for (const TimelineStep& step : takeover_timeline(config_)) text += "step: " + step.what + "\n";
    test::expect_golden_text(text, "forecast/" + name + ".txt");
  }

  AgentConfig config_;
};

TEST_F(AForecast, of_a_death_names_the_time_and_the_devices_in_order) {
  add_device("pdu");
  EXPECT_EQ(of(partner_down), automatic);
  EXPECT_EQ(of(fence_device_lost), manual);
  expect_text("two-levels");
}

TEST_F(AForecast, names_together_the_devices_that_must_confirm_together) {
  add_device("power-2");
  config_.fencing.devices.back().level = 1;
  add_device("pdu");
  expect_text("two-devices-in-one-level");
}

TEST_F(AForecast, a_split_holds_drbd_writes_if_both_nodes_show_life_on_reserved_disks) {
  const auto listed = [this] {
    return std::ranges::count(uncovered_failures(config_), all_links_lost, &Uncovered::kind) > 0;
  };
  config_.pools.resize(3, config_.pools.front());
  config_.pools[0].resources[0].type = "ocf:hapair:drbd";
  config_.pools[1].resources[0].kind = config_.pools[2].resources[0].kind = ResourceKind::reservation;
  EXPECT_TRUE(listed()) << "alpha may have been given a reserved pool";
  config_.pools[2].home = config_.pair.node;
  EXPECT_TRUE(listed());
  add_channel("mailbox", "/dev/sdw", milliseconds(100));
  EXPECT_TRUE(listed()) << "the disk carries only heartbeats";
  use_leases(ArbiterKind::mailbox, seconds(10));
  EXPECT_FALSE(listed());
}

TEST_F(AForecast, a_bmc_whose_plug_is_its_address_is_not_an_outlet) {
  config_.fencing.devices.front().options = {{"plug", "192.0.2.9"}, {"port_as_ip", "1"}};
  EXPECT_EQ(std::ranges::count(uncovered_failures(config_), mains_lost, &Uncovered::kind), 1);
}

TEST_F(AForecast, a_bmc_with_an_unused_plug_is_not_an_outlet) {
  config_.fencing.devices.front().program = "/usr/sbin/fence_ipmilan";
  config_.fencing.devices.front().options = {{"ip", "192.0.2.9"}, {"plug", "beta"}};
  EXPECT_EQ(std::ranges::count(uncovered_failures(config_), mains_lost, &Uncovered::kind), 1);
  config_.fencing.devices.front().program = "/usr/sbin/fence_apc";
  EXPECT_EQ(std::ranges::count(uncovered_failures(config_), mains_lost, &Uncovered::kind), 0);
}

TEST_F(AForecast, ANodeThatReturnsAloneNeedsAThirdParty) {
  EXPECT_EQ(of(returns_alone), manual);
  use_leases(ArbiterKind::mailbox, seconds(10));
  EXPECT_EQ(of(returns_alone), automatic);
  EXPECT_EQ(of(handover_lost), not_listed) << "the lease covers a pool from its start";
}

TEST_F(AForecast, under_pacemaker_leaves_everything_to_it) {
  config_.arbiter = ArbiterKind::pacemaker;
  config_.pacemaker.consensus = milliseconds(500);
  EXPECT_EQ(of(no_promotion), manual);
  EXPECT_EQ(of(daemon_lost), automatic);
  EXPECT_EQ(of(fence_device_lost), not_listed);
  expect_text("pacemaker");
  config_.pacemaker.look_at_once = false;
  EXPECT_EQ(of(all_links_lost), automatic);
  expect_text("pacemaker-token");
  config_.pacemaker.request_fence = true;
  EXPECT_EQ(of(all_links_lost), manual);
  expect_text("pacemaker-request-fence");
}

TEST_F(AForecast, of_a_death_is_an_operators_where_nothing_is_taken_by_itself) {
  config_.takeover.automatic = false;
  EXPECT_EQ(of(partner_down), manual);
  expect_text("manual");
  config_.fencing.devices.clear();
  EXPECT_EQ(of(fence_device_lost), not_listed);
  expect_text("manual-without-device");
}

TEST_F(AForecast, of_cut_links_depends_on_what_else_is_left) {
  expect_text("rails-only");
  add_channel("lan", "", milliseconds(20));
  EXPECT_EQ(of(mailbox_lost), not_listed);
  expect_text("network");
  add_channel("m", "/dev/sdx", milliseconds(100));
  EXPECT_EQ(of(mailbox_lost), automatic);
  expect_text("network-and-disk");
}

TEST_F(AForecast, of_a_storage_that_stands_still_follows_the_rule) {
  EXPECT_EQ(of(storage_stalled), manual);
  config_.takeover.storage_stalled = seconds(7);
  EXPECT_EQ(of(storage_stalled), automatic);
  expect_text("storage-stalled");
}

TEST_F(AForecast, has_the_arithmetic_of_a_takeover) {
  const auto steps = takeover_timeline(config_);
  ASSERT_EQ(steps.size(), 7U);
  EXPECT_EQ(steps[0].at_most, milliseconds(40));
  EXPECT_EQ(steps[1].at_most, milliseconds(25));
  EXPECT_FALSE(steps[2].at_most);
  EXPECT_EQ(steps[3].at_most, milliseconds(3975));
  EXPECT_EQ(steps[4].at_most, seconds(25)) << "the partner's turn, less the delay";
  EXPECT_EQ(steps[5].at_most, 3 * seconds(61) + 2 * seconds(2)) << "a delay, status, off, status";
  EXPECT_EQ(steps[6].at_most, seconds(120));
}

// Where a disk is one of the channels, it is the slowest to fall silent.
TEST_F(AForecast, waits_for_the_slowest_channel) {
  EXPECT_EQ(silent_after(config_), milliseconds(40));
  add_channel("lan", "", milliseconds(20));
  EXPECT_EQ(silent_after(config_), milliseconds(60));
  add_channel("m", "/dev/sdx", milliseconds(100));
  EXPECT_EQ(silent_after(config_), milliseconds(510));
  EXPECT_GE(beats_end(config_), silent_after(config_));
}

TEST_F(AForecast, PowerOnOfADeadPartnerNeedsAnOperatorIfTheMailboxFails) {
  use_leases(ArbiterKind::mailbox, seconds(5));
  add_channel("m", "/dev/sdx", milliseconds(100));
  config_.fencing.devices.at(0).action = FenceAction::off;
  EXPECT_EQ(of(partner_and_mailbox_lost), automatic);
  config_.fencing.devices.at(0).action = FenceAction::reboot;
  EXPECT_EQ(of(partner_and_mailbox_lost), manual);
  const auto uncovered = uncovered_failures(config_);
  const auto entry = std::ranges::find(uncovered, partner_and_mailbox_lost, &Uncovered::kind);
  ASSERT_NE(entry, uncovered.end());
  EXPECT_EQ(entry->remedy, "use three mailbox disks");
}

TEST_F(AForecast, with_the_arbiter_mailbox_counts_on_the_end_of_a_lease) {
  use_leases(ArbiterKind::mailbox, seconds(5));
  add_channel("m", "/dev/sdx", milliseconds(100));
  EXPECT_EQ(lease_wait(config_), milliseconds(28'785)) << "5 + (10 - 7.5) + (2 x 10 + 1) s and a hundredth";
  EXPECT_EQ(of(fence_device_lost), automatic);
  EXPECT_EQ(of(partner_and_mailbox_lost), automatic);
  const auto both = takeover_timeline(config_);
  ASSERT_EQ(both.size(), 8U) << "the fence, and what counts without one";
  EXPECT_EQ(both[6].at_most, milliseconds(28'785));
  expect_text("mailbox-and-device");
  config_.fencing.devices.clear();
  EXPECT_EQ(of(partner_down), automatic);
  EXPECT_EQ(of(partner_and_mailbox_lost), manual);
  EXPECT_EQ(of(mailbox_minority_lost), not_listed);
  const auto steps = takeover_timeline(config_);
  ASSERT_EQ(steps.size(), 7U);
  EXPECT_EQ(steps[5].at_most, milliseconds(28'785));
  expect_text("mailbox");
  config_.takeover.automatic = false;
  EXPECT_EQ(of(partner_down), manual);
  expect_text("mailbox-manual");
}

TEST_F(AForecast, SaysWhatShorterLeaseTimesWouldGain) {
  EXPECT_FALSE(lease_gain(config_, {})) << "without leases";
  use_leases(ArbiterKind::mailbox, seconds(5));
  const LeaseGain gain = lease_gain(config_, {}).value();
  EXPECT_EQ(gain.times.watchdog, seconds(5));
  EXPECT_EQ(gain.times.stop, seconds(4));
  EXPECT_EQ(gain.wait, milliseconds(28'785));
  EXPECT_EQ(gain.shorter_wait, std::chrono::microseconds(16'412'000)) << "5 + 0.25 + 11 s, and 162 ms";
  EXPECT_EQ(lease_gain(config_, seconds(8)).value().times.stop, seconds(6));
  EXPECT_FALSE(lease_gain(config_, seconds(30))) << "the driver grants no shorter timeout";

  config_.pair.watchdog->timeout = gain.times.watchdog;
  config_.lease.stop = gain.times.stop;
  EXPECT_FALSE(lease_gain(config_, {}));
  add_channel("m", "/dev/sdx", milliseconds(100));
  EXPECT_GT(tolerance(config_).pause, seconds(3));

  config_.pair.watchdog->timeout = seconds(60);
  config_.takeover.silence = seconds(9);
  EXPECT_EQ(lease_gain(config_, {}).value().times.watchdog, seconds(12)) << "it still outlasts the silence";
}

TEST_F(AForecast, with_the_arbiter_corosync_counts_on_its_quorum_and_says_where_that_grants_nothing) {
  use_leases(ArbiterKind::corosync, seconds(20));
  EXPECT_EQ(lease_wait(config_), milliseconds(43'935)) << "20 + (10 - 7.5) + (2 x 10 + 1) s and a hundredth";
  config_.fencing.devices.clear();
  config_.takeover.storage_stalled = seconds(30);
  EXPECT_EQ(of(partner_down), automatic);
  EXPECT_EQ(of(quorum_unsafe), manual);
  EXPECT_EQ(of(mailbox_lost), not_listed);
  EXPECT_EQ(of(storage_stalled), manual);
  expect_text("corosync");
}

TEST_F(AForecast, with_the_arbiter_corosync_and_a_fence_device_lets_quorum_decide_who_fences) {
  use_leases(ArbiterKind::corosync, seconds(20));
  config_.takeover.storage_stalled = seconds(30);
  EXPECT_EQ(of(storage_stalled), automatic);
  expect_text("corosync-and-device");
  config_.takeover.automatic = false;
  expect_text("corosync-manual");
}

class AForecastWithPoison : public AForecast {
 protected:
  AForecastWithPoison() {
    config_.fencing.devices.clear();
    add_device("rails");
    config_.fencing.devices.back().kind = FenceKind::poison;
    config_.pair.poison = {.bound = seconds(15), .reset = ccm::PoisonReset::watchdog};
  }
};

TEST_F(AForecastWithPoison, says_that_it_helps_neither_a_dead_partner_nor_a_lost_interconnect) {
  EXPECT_EQ(of(partner_down), manual);
  EXPECT_EQ(of(ccmd_lost), manual);
  EXPECT_EQ(of(all_links_lost), manual);
  expect_text("poison");
}

TEST_F(AForecastWithPoison, says_what_it_helps) {
  EXPECT_EQ(of(daemon_lost), automatic);
  EXPECT_EQ(of(poisoned), automatic);
  config_.pair.poison.reset = ccm::PoisonReset::none;
  EXPECT_EQ(of(poisoned), manual);
}

TEST_F(AForecastWithPoison, leaves_a_death_to_the_devices_behind_it) {
  add_device("power");
  EXPECT_EQ(of(partner_down), automatic);
  expect_text("poison-and-device");
  // Of a partner that died its rail is given up within the operation's deadline; each round, and what is between them.
  const auto steps = takeover_timeline(config_);
  ASSERT_EQ(steps.size(), 7U);
  EXPECT_EQ(steps[5].at_most, 3 * (seconds(1) + milliseconds(50) + seconds(1) + 3 * seconds(20)) + 2 * seconds(2));
}

TEST_F(AForecast, StatesTheShortestToleranceAndWhatLimitsIt) {
  EXPECT_EQ(tolerance(config_).pause, milliseconds(3900));
  EXPECT_EQ(tolerance(config_).link_outage, milliseconds(3200));
  add_channel("lan", "", milliseconds(20));
  EXPECT_EQ(tolerance(config_).link_outage, milliseconds(3900));
  config_.pair.watchdog.emplace().timeout = seconds(4);
  EXPECT_EQ(tolerance(config_).pause, milliseconds(2900));
  config_.arbiter = ArbiterKind::mailbox;
  config_.lease.duration = seconds(2);
  EXPECT_EQ(tolerance(config_).pause, milliseconds(1400));
  EXPECT_EQ(tolerance(config_).limited_by, "lease.duration_ms");
}

}  // namespace
}  // namespace hapair::agent
