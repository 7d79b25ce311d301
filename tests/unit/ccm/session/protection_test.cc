#include <gtest/gtest.h>

#include <set>

#include "ccm/session/port_token.h"
#include "tests/unit/ccm/session/play.h"

namespace hapair::ccm::session_model {
namespace {

// What a node that offers `own` on rail 1 makes of the partner's block.
PortProtection protection_between(RailOffer own, const SessionBlockLayout& partners) {
  Solo solo;
  solo.session.offer(RailId(0), RailOffer::waiver);
  solo.session.offer(RailId(1), own);
  solo.partner.page.session = partners;
  EXPECT_TRUE(solo.session.partner(solo.partner.next()));
  return solo.session.protection(RailId(1));
}

SessionBlockLayout block_offering(RailOffer offer) {
  Session session("other", Incarnation(5));
  session.offer(RailId(0), RailOffer::waiver);
  session.offer(RailId(1), offer);
  return session.block();
}

TEST(PortProtection, IsTheSameOnBothNodesAndWaivedOnlyByBoth) {
  const auto expect = [](RailOffer one, RailOffer other, PortProtection protection) {
    EXPECT_EQ(protection_between(one, block_offering(other)), protection);
    EXPECT_EQ(protection_between(other, block_offering(one)), protection);
  };
  expect(RailOffer::encryption, RailOffer::encryption, PortProtection::encrypted);
  expect(RailOffer::encryption, RailOffer::waiver, PortProtection::encrypted);
  expect(RailOffer::waiver, RailOffer::waiver, PortProtection::challenge);
  expect(RailOffer::encryption, RailOffer::challenge, PortProtection::challenge);
  expect(RailOffer::challenge, RailOffer::challenge, PortProtection::challenge);
  expect(RailOffer::local, RailOffer::local, PortProtection::local);
}

TEST(PortProtection, IsATokenWithAPartnerThatKnowsNoOther) {
  EXPECT_EQ(protection_between(RailOffer::encryption, PartnerPage().page.session), PortProtection::token);
  EXPECT_EQ(protection_between(RailOffer::challenge, PartnerPage().page.session), PortProtection::token);
}

TEST(PortProtection, EachHasItsOwnToken) {
  std::set<PortToken> tokens;
  for (const auto protection : {PortProtection::token, PortProtection::challenge, PortProtection::encrypted})
    tokens.insert(port_token(Key(), *NodeName::parse("alpha"), "mirror", 0, 1, protection));
  EXPECT_EQ(tokens.size(), 3U);
}

}  // namespace
}  // namespace hapair::ccm::session_model
