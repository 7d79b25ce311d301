#include "agent/health/health.h"

#include <gtest/gtest.h>

#include <set>

#include "agent/core/model/health_level.h"
#include "agent/health/node_findings.h"

namespace hapair::agent {
namespace {

// alpha serves the pool, and both nodes are healthy.
class PairHealth : public testing::Test {
 protected:
  PairHealth() {
    status_.set_node("alpha");
    status_.set_partner("beta");
    status_.set_arbiter("none");
    status_.add_fence_devices("power");
    status_.mutable_ccm()->set_running(true);
    status_.mutable_partner_status()->set_verdict("alive");
    pool().set_name("tank");
    pool().set_state("serving");
    pool().set_partner_state("elsewhere");
    beta_.node_state = NodeState::standby;
    beta_.fences_on_request = true;
    beta_.pools.emplace_back().configured = true;
  }

  control::v1::PoolStatus& pool() { return status_.pools().empty() ? *status_.add_pools() : *status_.mutable_pools(0); }

  // The level, the first finding's check, and the nodes that could not take over.
  std::string answer() {
    const control::v1::Health health = assess_health(status_, {.local = {.faults = faults_}, .partner = beta_});
    std::string text = health.level() + (health.findings().empty() ? "" : " " + health.findings(0).check());
    for (const auto& direction : health.directions()) text += direction.possible() ? "" : " " + direction.to();
    return text;
  }

  control::v1::StatusReply status_;
  NodeFaults faults_;
  PartnerView beta_;
};

TEST_F(PairHealth, NeedsAnAuthenticatedPartnerAndCcmd) {
  EXPECT_EQ(answer(), "ok");
  status_.mutable_partner_status()->set_verdict("unproven");
  EXPECT_EQ(answer(), "critical key alpha beta");
  status_.mutable_ccm()->set_running(false);
  EXPECT_EQ(answer(), "critical links alpha beta");
}

TEST_F(PairHealth, NeedsAFenceOrALease) {
  beta_.faults = NodeFaults::kFenceDevice;
  EXPECT_EQ(answer(), "warning fencing");
  beta_.faults = NodeFaults::kFenceLimit;
  EXPECT_EQ(answer(), "critical fencing beta");
  status_.set_arbiter("mailbox");
  EXPECT_EQ(answer(), "critical leases beta");
  beta_.faults = 0;
  EXPECT_EQ(answer(), "warning leases");
  beta_.lease.armed = true;
  beta_.fences_on_request = false;
  EXPECT_EQ(answer(), "ok");
}

TEST_F(PairHealth, WarnsWhenTheGivebackLimitKeepsAPoolAway) {
  pool().set_giveback_limit_reached(true);
  EXPECT_EQ(answer(), "warning giveback");
}

TEST_F(PairHealth, NeedsAWritableStateDisk) {
  faults_.node = NodeFaults::kStateDiskFull;
  EXPECT_EQ(answer(), "warning state-disk");
  status_.set_state_disk("unwritable");
  EXPECT_EQ(answer(), "critical state-disk alpha");
}

TEST_F(PairHealth, BlamesNoResourceForAnUnwritableStateDisk) {
  pool().set_failed_here(true);
  EXPECT_EQ(own_report(status_, {}).details(0).check(), "pool");
  status_.set_state_disk("unwritable");
  const auto report = own_report(status_, {});
  ASSERT_EQ(report.details_size(), 1);
  EXPECT_EQ(report.details(0).check(), "state-disk");
}

TEST_F(PairHealth, TellsAFailedReleaseFromAFailedStop) {
  const auto findings = [this] { return assess_health(status_, {.partner = beta_}).DebugString(); };
  status_.set_state_disk("unwritable");
  pool().set_state("failed");
  pool().add_resources()->set_state("failed");
  EXPECT_TRUE(findings().contains("tank failed to stop")) << findings();
  pool().mutable_resources(0)->set_state("stopped");
  EXPECT_TRUE(findings().contains("tank has stopped, but is not released")) << findings();
}

TEST_F(PairHealth, NeedsAStandbyThatCanStartThePool) {
  beta_.pools[0].unready = true;
  EXPECT_EQ(answer(), "critical pool beta");
  beta_.pools[0].unready = false;
  beta_.pools[0].network = NetworkFaults{.links_down = 1};
  EXPECT_EQ(answer(), "critical pool beta");
  pool().set_stopped(true);
  pool().set_state("elsewhere");
  EXPECT_EQ(answer(), "warning pool");
}

TEST_F(PairHealth, PromisesNoTakeoverByAStandbyWhoseStorageIsInUse) {
  pool().set_in_use_on_partner(true);
  EXPECT_EQ(answer(), "critical stray beta");
  pool().set_in_use_on_partner(false);
  beta_.faults = NodeFaults::kStrayResource;
  EXPECT_EQ(answer(), "critical stray beta");
}

TEST_F(PairHealth, PromisesNoTakeoverByAStandbyThatCouldNotBeChecked) {
  beta_.faults = NodeFaults::kOtherCritical;
  EXPECT_EQ(answer(), "critical partner beta");
  beta_.faults = 0;
  pool().set_state("elsewhere");
  pool().set_partner_state("serving");
  pool().add_resources()->set_last_result("timed-out");
  EXPECT_EQ(answer(), "warning probe alpha");
}

TEST_F(PairHealth, PromisesNoTakeoverWhileBothNodesLackTheQuorumDevice) {
  status_.add_quorum_troubles("the quorum device is not voting");
  EXPECT_EQ(answer(), "warning leases alpha");
  beta_.faults = NodeFaults::kOtherWarning;
  HealthFacts facts{.partner = beta_};
  *facts.partner_report.add_extras() = assess_health(status_, facts).findings(1);
  facts.partner_report.mutable_extras(0)->set_node("beta");
  EXPECT_EQ(assess_health(status_, facts).failover(), "it is unknown whether either node can take over");
}

TEST_F(PairHealth, IsCriticalWhileAPoolWaitsForItsLeaseBesideALivePartner) {
  pool().set_state("probing");
  pool().set_may_be_held(true);
  pool().set_leased(true);
  pool().set_lease_over_ns(2);
  status_.set_now_ns(1);
  EXPECT_EQ(answer(), "warning pool");
  status_.set_now_ns(3);
  EXPECT_EQ(answer(), "critical pool");
}

TEST_F(PairHealth, IsNotOkWhileAMonitorGetsNoAnswer) {
  control::v1::ResourceStatus& resource = *pool().add_resources();
  resource.set_state("running");
  resource.set_last_result("timed-out");
  EXPECT_EQ(answer(), "warning monitor");
}

TEST_F(PairHealth, AdvisesWhatFitsANewCopyAndALinkThatConnects) {
  const auto next_step = [this] { return assess_health(status_, {.partner = beta_}).findings(0).next_step(); };
  control::v1::Replication& shown = *pool().mutable_replication();
  shown.set_copy("absent");
  EXPECT_EQ(next_step(), "run on alpha: hapair drbd create tank");
  shown.set_copy("stale");
  shown.set_partner_copy("sole");
  EXPECT_EQ(next_step(), "repair the replication link");
  shown.set_connecting(true);
  EXPECT_EQ(next_step(), "wait while DRBD connects the copies");
}

TEST_F(PairHealth, DoesNotBlameTheBmcOfAServerThatMayLackPower) {
  status_.mutable_partner_status()->set_verdict("unreachable");
  const NodeFaults faults{.node = NodeFaults::kFenceDevice | NodeFaults::kCannotFence};
  const control::v1::Health health = assess_health(status_, {.local = {.faults = faults}});
  std::set<std::string> steps;
  for (const auto& finding : health.findings()) {
    if (finding.check() == "fencing") steps.insert(finding.next_step());
  }
  EXPECT_EQ(steps,
            std::set<std::string>{"restore the power and network of beta, then run on alpha: hapair fence test"});
}

TEST_F(PairHealth, SaysThatASurvivorDependsOnItsLease) {
  status_.mutable_partner_status()->set_verdict("unreachable");
  const auto says = [this](const char* words) { return assess_health(status_, {}).DebugString().contains(words); };
  pool().set_leased(true);
  EXPECT_TRUE(says("hapair confirm-down beta"));
  pool().set_state("probing");
  pool().set_may_be_held(true);
  EXPECT_TRUE(says("tank waits for the renewal of its lease"));
}

TEST_F(PairHealth, SaysThatMaintenanceKeepsAPoolDown) {
  const auto says = [this](const char* words) { return assess_health(status_, {}).DebugString().contains(words); };
  pool().set_state("probing");
  pool().set_may_be_held(true);
  pool().add_resources()->set_state("stopped");
  EXPECT_TRUE(says("tank is being probed"));
  status_.add_inhibitions()->set_what("maintenance");
  EXPECT_TRUE(says("tank is not fully running"));
}

TEST_F(PairHealth, AdvisesNoReloadWhileOneIsInProgress) {
  faults_.node = NodeFaults::kFileNotLoaded;
  const auto advice = [this] {
    return assess_health(status_, {.local = {.faults = faults_}, .partner = beta_}).findings(0).next_step();
  };
  EXPECT_EQ(advice(), "run on alpha: hapair reload");
  status_.mutable_configuration()->set_reloading(true);
  EXPECT_TRUE(advice().starts_with("wait until"));
}

TEST_F(PairHealth, WarnsOfALostRail) {
  status_.mutable_ccm()->add_rails()->set_handshake("idle");
  EXPECT_EQ(answer(), "warning links");
}

TEST_F(PairHealth, IsCriticalBesideAPartnerThatIsTooOld) {
  status_.mutable_partner_status()->set_too_old(true);
  const control::v1::Health health = assess_health(status_, {});
  EXPECT_EQ(health.level(), "critical");
  EXPECT_EQ(health.findings(0).code(), "partner-too-old");
  EXPECT_FALSE(health.directions(0).possible() || health.directions(1).possible());
}

}  // namespace
}  // namespace hapair::agent
