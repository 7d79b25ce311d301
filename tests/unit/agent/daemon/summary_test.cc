#include <gtest/gtest.h>

#include "agent/health/health.h"
#include "agent/health/health_changes.h"
#include "agent/types/needs.h"

namespace hapair::agent {
namespace {

// Seen from alpha, which serves pool-a. beta serves pool-b.
class Summary : public testing::Test {
 protected:
  Summary() {
    status_.set_node("alpha");
    status_.set_partner("beta");
    status_.add_fence_devices("power");
    status_.mutable_ccm()->set_running(true);
    status_.mutable_partner_status()->set_verdict("alive");
    beta_.fences_on_request = true;
    for (const bool own : {true, false}) {
      control::v1::PoolStatus& pool = *status_.add_pools();
      pool.set_name(own ? "pool-a" : "pool-b");
      pool.set_state(own ? "serving" : "elsewhere");
      pool.set_partner_state(own ? "elsewhere" : "serving");
      beta_.pools.emplace_back().configured = true;
    }
  }

  [[nodiscard]] control::v1::Health health() const { return assess_health(status_, {.partner = beta_}); }
  control::v1::StatusReply& status() { return status_; }
  PartnerView& beta() { return beta_; }

 private:
  control::v1::StatusReply status_;
  PartnerView beta_;
};

TEST_F(Summary, APoolInMaintenanceBlocksOnlyItself) {
  status().mutable_pools(0)->set_maintenance(true);
  EXPECT_EQ(health().summary(), "beta cannot take over pool-a");
  EXPECT_TRUE(health().planned());
  beta().pools[0].unready = true;
  EXPECT_FALSE(health().planned());
}

TEST_F(Summary, APoolBehindACutRailIsUnknownEvenIfItWasStopped) {
  status().mutable_partner_status()->set_verdict("interconnect-lost");
  control::v1::PoolStatus& pool = *status().mutable_pools(1);
  pool.clear_partner_state();
  pool.set_stopped(true);
  pool.set_may_run_on_partner(true);
  EXPECT_EQ(health().pools(1).state(), "unknown");
  EXPECT_FALSE(health().directions(0).known());
  pool.set_may_run_on_partner(false);
  EXPECT_EQ(health().pools(1).state(), "stopped");
}

TEST_F(Summary, APartnersProblemCountsWithoutItsReport) {
  beta().faults = NodeFaults::kOtherCritical;
  EXPECT_EQ(health().level(), "critical");
  EXPECT_EQ(health().findings(0).next_step(), "run on beta: hapair health");
}

TEST_F(Summary, OnlyALastingChangeIsAnEvent) {
  HealthChanges changes;
  const auto logged_at = [&](int second) {
    return changes.take(Instant(std::chrono::seconds(second)), health()).has_value();
  };
  EXPECT_FALSE(logged_at(10));
  beta().no_takeover = true;
  EXPECT_FALSE(logged_at(20));
  beta().no_takeover = false;
  EXPECT_FALSE(logged_at(26));
  beta().no_takeover = true;
  EXPECT_FALSE(logged_at(30));
  EXPECT_TRUE(logged_at(35));
  EXPECT_FALSE(logged_at(50));
}

TEST(Needs, LeaveOutStorageThatThePoolCreates) {
  const auto agent = [](const char* name, ParameterList parameters, std::vector<std::size_t> after) {
    ResourceConfig resource;
    resource.provider = "heartbeat";
    resource.agent = name;
    resource.parameters = std::move(parameters);
    resource.after = std::move(after);
    return resource;
  };
  PoolConfig pool;
  pool.resources = {agent("LVM-activate", {{"vgname", "vg"}}, {}), agent("Filesystem", {{"device", "/dev/vg/lv"}}, {0}),
                    agent("Filesystem", {{"device", "/dev/disk/by-path/pci-0:1"}}, {})};
  std::string texts;
  for (const Need& need : needs_of(pool)) {
    EXPECT_EQ(Need::parse(need.text()), need);
    texts += need.text() + " ";
  }
  EXPECT_EQ(texts, "program:lvm:lvm2 disk:/dev/disk/by-path/pci-0:1: lvm:vg: ");
}

}  // namespace
}  // namespace hapair::agent
