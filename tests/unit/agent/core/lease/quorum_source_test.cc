#include "tests/unit/agent/core/lease_rig.h"

namespace hapair::agent {
namespace {

class QuorumLeases : public LeaseRig<QuorumSource> {
 protected:
  void check(Duration after, bool quorate, bool partner_member, std::uint64_t standing = 1) {
    advance(after);
    source_.on_quorum_seen(now_, {{now_, quorate, partner_member, standing}});
    source_.update(now_, 0);
  }
};

TEST_F(QuorumLeases, TheWaitStartsAgainInANewRingAndEndsWithACheck) {
  store_.edit_pair().armed = {seconds(10), seconds(10), theirs_.mailbox};
  serve_there();
  check(milliseconds(1), true, true);
  claim();
  check(seconds(1), true, false);
  check(seconds(10), true, false, 2);
  EXPECT_THAT(kinds(), ElementsAre("vigil", "vigil-broken", "vigil"));
  EXPECT_FALSE(source_.expiry(now_ + seconds(11), 0));
  check(seconds(11), true, false, 2);
  EXPECT_TRUE(source_.expiry(now_, 0));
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
