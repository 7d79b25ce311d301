#include "agent/tools/cli/setup/protection_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hapair::cli {
namespace {

class ProtectionPlan : public testing::Test {
 protected:
  ProtectionPlan() {
    plan_.node = "alpha";
    plan_.partner = "beta";
    plan_.links = {{"link", "10.11.0.1", "10.11.0.2"}};
    plan_.mailboxes = {"/dev/mailbox"};
    plan_.against_node = plan_.against_partner = PlannedFence{"ipmi", {}};
    plan_.pools.resize(2);
    plan_.pools[0].lvm = "files/data";
    plan_.pools[0].addresses = {{"192.0.2.10", ""}};
    plan_.pools[1].device = "/dev/sdb";
    survey_.watchdog = "/dev/watchdog1";
    survey_.interfaces.push_back({.name = "eth1", .address = "192.0.2.1", .rdma = "", .prefix_length = 24});
  }

  std::vector<std::string> choose(const std::vector<std::string>& declined = {}) {
    const ProtectionProbes probes{
        [this](const std::string& storage) { return storage == unreservable_ ? "it is not a SCSI disk" : ""; },
        [this](const std::string&) { return partner_addresses_; }};
    return plan_protection(survey_, probes, declined, plan_);
  }

  PairPlan plan_;
  NodeSurvey survey_;
  std::string unreservable_;
  std::vector<std::string> partner_addresses_{"10.11.0.2", "2001:db8::2", "192.0.2.10", "192.0.2.2"};
};

TEST_F(ProtectionPlan, ReservedDisksComeBehindTheBmc) {
  choose();
  EXPECT_TRUE(plan_.fences_by_disks && plan_.powers_on);
  EXPECT_EQ(plan_.watchdog, "");
  EXPECT_EQ(plan_.links.back().partner_address, "192.0.2.2");
}

TEST_F(ProtectionPlan, OneUnreservedPoolNeedsLeases) {
  unreservable_ = "lvm:files";
  EXPECT_THAT(choose(), testing::Contains(testing::HasSubstr("not a SCSI disk")));
  EXPECT_FALSE(plan_.fences_by_disks || plan_.pools[0].reserved);
  EXPECT_TRUE(plan_.pools[1].reserved);
  EXPECT_EQ(plan_.watchdog, "/dev/watchdog1");
}

TEST_F(ProtectionPlan, LeasesGetTheShortestTimesThatTheWatchdogGrants) {
  using testing::HasSubstr;
  plan_.pools.clear();
  plan_.against_node = plan_.against_partner = std::nullopt;
  const auto file = [this] {
    choose({"reservations"});
    return configuration_of(plan_, Side::node);
  };
  EXPECT_THAT(file(), AllOf(HasSubstr(R"("timeout_ms": 5000})"), HasSubstr(R"("lease": {"stop_ms": 4000})")));
  survey_.watchdog_floor = std::chrono::seconds(12);
  EXPECT_THAT(file(), AllOf(HasSubstr(R"("timeout_ms": 12000})"), HasSubstr(R"("lease": {"stop_ms": 9000})")));
}

TEST_F(ProtectionPlan, ABmcGetsNoLeasesWithoutAHardwareWatchdog) {
  survey_.watchdog.clear();
  choose({"reservations"});
  EXPECT_EQ(plan_.watchdog, "");
}

TEST_F(ProtectionPlan, AFabricFenceGetsNeitherLeasesNorAPowerOn) {
  plan_.against_node->agent = "/usr/sbin/fence_brocade";
  choose({"reservations"});
  EXPECT_EQ(plan_.watchdog, "");
  EXPECT_FALSE(plan_.powers_on);
}

TEST_F(ProtectionPlan, WithoutABmcLeasesGoBeforeTheDisks) {
  plan_.against_node = plan_.against_partner = std::nullopt;
  choose();
  EXPECT_TRUE(plan_.pools[0].reserved && !plan_.fences_by_disks && !plan_.watchdog.empty());
}

TEST_F(ProtectionPlan, AnUnknownAddressOfThePartnerIsReported) {
  partner_addresses_.pop_back();
  EXPECT_THAT(choose(), testing::Contains(testing::HasSubstr("--link 192.0.2.1=ADDRESS")));
  EXPECT_EQ(plan_.links.size(), 1U);
}

TEST_F(ProtectionPlan, EachPartCanBeDeclined) {
  const std::string plain = configuration_of(plan_, Side::node);
  EXPECT_THAT(choose({kProtections.begin(), kProtections.end()}), testing::IsEmpty());
  EXPECT_EQ(configuration_of(plan_, Side::node), plain);
}

}  // namespace
}  // namespace hapair::cli
