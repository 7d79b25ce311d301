#include <gtest/gtest.h>

#include "ccm/fabric/verbs/attempt_timeout.h"
#include "ccm/handshake/handshake.h"

namespace hapair::ccm {
namespace {

using std::chrono::milliseconds;

TEST(AnAttempt, GetsTheFabricsSetupTimeBeyondTheOperationDeadline) {
  ASSERT_TRUE(start_crypto());
  SystemRandom random;
  const HandshakeIdentity identity{.pair = *PairName::parse("pair"),
                                   .node = *NodeName::parse("alpha"),
                                   .partner = *NodeName::parse("beta"),
                                   .incarnation = Incarnation(1),
                                   .boot_id = {}};
  const HandshakeSettings settings{
      .pace = milliseconds(10), .operation_deadline = milliseconds(100), .setup_timeout = milliseconds(500)};
  Handshake handshake(identity, settings, LinkKeys(Key()), random);
  const std::array<std::byte, kPageBytes> mailbox{};
  EXPECT_TRUE(handshake.tick(Instant(), mailbox).connect);
  EXPECT_FALSE(handshake.tick(Instant(milliseconds(599)), mailbox).drop);
  EXPECT_EQ(handshake.tick(Instant(milliseconds(600)), mailbox).drop, FabricError::deadline);
}

TEST(AnAttempt, GetsLongerOnlyAfterManyTimeoutsAndUntilAnAnswer) {
  verbs::AttemptTimeout timeout(milliseconds(50));
  for (int i = 0; i < 10; ++i) timeout.timed_out();
  EXPECT_EQ(timeout.current(), milliseconds(500));
  timeout.timed_out();
  EXPECT_EQ(timeout.current(), milliseconds(1000));
  for (int i = 0; i < 100; ++i) timeout.timed_out();
  EXPECT_EQ(timeout.current(), milliseconds(4000));
  timeout.answered();
  EXPECT_EQ(timeout.current(), milliseconds(500));
}

}  // namespace
}  // namespace hapair::ccm
