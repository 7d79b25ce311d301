#include "tests/unit/agent/core/lease_rig.h"

namespace hapair::agent {
namespace {

class MailboxLeases : public LeaseRig<MailboxSource> {
 protected:
  void commit(ccm::PairSide owner, std::uint64_t epoch) {
    BallotOutcome outcome;
    outcome.kind = BallotOutcome::Kind::decided;
    outcome.decided.value.owner = owner;
    outcome.decided.value.epoch = Epoch(epoch);
    source_.on_ballot_done(now_, {0, outcome});
  }
  void read(ClaimObservation shows) {
    advance(milliseconds(1));
    leases_.on_checks(now_, source_.on_disks_read(now_, {0, {now_, shows}}));
    leases_.update(now_, 0);
  }
  void get_lease() {
    serve_here();
    commit(config_.own_side(), 3);
    read(ClaimObservation::none);
    ASSERT_FALSE(leases_.offered(0)) << "not before the promise is on disk";
    write();
    leases_.update(now_, 0);
    ASSERT_THAT(kinds(), ElementsAre("lease"));
  }
};

TEST_F(MailboxLeases, TheWatchdogIsLimitedToTheLeaseAndItsStop) {
  get_lease();
  EXPECT_EQ(leases_.poll_node(now_), now_ + seconds(14));
}

TEST_F(MailboxLeases, ThePoolStopsAtTheEndUnlessThePartnerCancelsTheLease) {
  get_lease();
  advance(seconds(2));
  leases_.update(now_, 0);
  EXPECT_THAT(kinds(), ElementsAre("mailbox-lost", "lease-given-up"));
  EXPECT_EQ(leases_.take_loss(now_ + seconds(2), 0).value().problem.cause, msg::LeaseCause::too_few_disks);
  publish(publisher_.next_serial());
  leases_.update(now_, 0);
  write();
  EXPECT_FALSE(leases_.take_loss(now_ + seconds(2), 0));
}

TEST_F(MailboxLeases, AReadThatWasQueuedDuringAShortPauseKeepsTheLease) {
  get_lease();
  const Instant due = now_ + seconds(2);
  advance(milliseconds(2050));
  partner_.silence().on_step(now_, due);
  leases_.update(now_, 0);
  read(ClaimObservation::none);
  EXPECT_TRUE(leases_.offered(0));
  EXPECT_THAT(kinds(), IsEmpty());
}

TEST_F(MailboxLeases, LateWakeupsPutOffGivingUpOnlyOnce) {
  get_lease();
  for (const bool offered : {true, false}) {
    Wakeup wakeup(now_);
    source_.check_soon(now_, 0);
    leases_.add_wakeups(wakeup, 0, false);
    advance(wakeup.earliest().value() - now_ + milliseconds(1));
    partner_.silence().on_step(now_, wakeup.earliest());
    leases_.update(now_, 0);
    EXPECT_EQ(leases_.offered(0), offered);
  }
}

TEST_F(MailboxLeases, ACommittedClaimEndsTheLeaseAtOnce) {
  get_lease();
  read(ClaimObservation::decided);
  EXPECT_TRUE(leases_.take_loss(now_, 0).value().claimed);
}

TEST_F(MailboxLeases, AClaimantGetsAPermitOnlyAfterTheWholeWait) {
  serve_there();
  leases_.update(now_, 0);
  EXPECT_EQ(store_.wanted(0).armed, Epoch()) << "not before it has seen the owner on the disks";
  commit(ccm::other(config_.own_side()), 3);
  leases_.update(now_, 0);
  claim();
  commit(ccm::other(config_.own_side()), 3);
  advance(kClaimRests);
  leases_.poll_pool(now_, 0, true);
  EXPECT_EQ(sent<RunBallot>().value().proposal.value().epoch, Epoch(5));
  commit(config_.own_side(), 5);
  EXPECT_FALSE(source_.expiry_permit(now_ + milliseconds(10'099), 0));
  EXPECT_EQ(source_.expiry_permit(now_ + milliseconds(10'100), 0).value().kind(), PermitKind::expired);
}

class QuorumLeases : public LeaseRig<QuorumSource> {
 protected:
  void check(Duration after, bool quorate, bool partner_member, std::uint64_t standing = 1) {
    advance(after);
    leases_.on_checks(now_, source_.on_quorum_seen(now_, {{now_, quorate, partner_member, standing}}));
    leases_.update(now_, 0);
  }
};

TEST_F(QuorumLeases, AnExpiredLeaseIsNeverRenewed) {
  serve_here();
  check(milliseconds(1), true, true);
  write();
  check(seconds(3), true, true);
  EXPECT_EQ(leases_.end_of(0), now_ + seconds(4));
  check(seconds(4), true, true);
  EXPECT_TRUE(leases_.expired(now_, 0));
}

TEST_F(QuorumLeases, TheWaitStartsAgainInANewRingAndEndsWithACheck) {
  serve_there();
  check(milliseconds(1), true, true);
  claim();
  check(seconds(1), true, false);
  check(seconds(10), true, false, 2);
  EXPECT_THAT(kinds(), ElementsAre("vigil", "vigil-broken", "vigil"));
  EXPECT_FALSE(source_.expiry_permit(now_ + seconds(11), 0));
  check(seconds(11), true, false, 2);
  EXPECT_TRUE(source_.expiry_permit(now_, 0));
}

TEST_F(QuorumLeases, OnlyTheSideWithQuorumFencesAndNeverAMember) {
  serve_there();
  claim();
  for (const auto& [quorate, member] : {std::pair{true, true}, {false, false}, {true, false}}) {
    check(milliseconds(1), quorate, member);
    EXPECT_EQ(source_.withholds_fence(now_), member || !quorate);
  }
}

}  // namespace
}  // namespace hapair::agent
