// The classes of agent/core/fencing. Whole takeovers are in tests/scenario/silence_*.
#include <bit>

#include "tests/unit/agent/core/engine_rig.h"

namespace hapair::agent {
namespace {

constexpr Instant kStart(seconds(100));

TEST(TheTieBreak, NeverLetsTwoTurnsOverlap) {
  std::vector<FenceTiming> timings;
  for (const int wait_ms : {500, 4000, 4100, 25'000}) {
    for (const int acting_s : {1, 20}) timings.push_back({milliseconds(wait_ms), seconds(acting_s)});
  }
  for (const FenceTiming& a : timings) {
    for (const FenceTiming& b : timings) {
      for (const int down : {0, 1, 2, 3}) {
        const Duration a_starts = a.wait + split_delay({a, b, true, (down & 1) != 0});
        const Duration b_starts = b.wait + split_delay({b, a, false, (down & 2) != 0});
        const bool a_first = a_starts + a.acting + kSplitMargin <= b_starts;
        const bool b_first = b_starts + b.acting + kSplitMargin <= a_starts;
        EXPECT_TRUE(down == 1 ? b_first : down == 2 ? a_first : a_first || b_first) << down;
      }
    }
  }
}

TEST(TheTieBreak, GivesTheSecondTurnToTheLongerDelay) {
  const FenceTiming prompt{seconds(4), seconds(20)};
  const FenceTiming delayed{seconds(6), seconds(20)};
  EXPECT_EQ(split_delay({prompt, delayed, false, false}), Duration{});
  EXPECT_EQ(split_delay({delayed, prompt, true, false}), seconds(19));
  EXPECT_EQ(split_delay({delayed, delayed, false, false}), seconds(21));
}

TEST(FenceTiming, HasFixedBytes) {
  PublishedView view;
  view.pools.push_back({.name = kPool, .epoch = {}, .claim = {}});
  const auto released = write_block(view, 1, 1, 0, 0, 0);
  view.fence_timing = {milliseconds(4000), milliseconds(20'000)};
  const auto current = write_block(view, 1, 1, 0, 0, 0);
  auto expected = std::bit_cast<std::array<std::uint8_t, sizeof released>>(released);
  std::ranges::copy(std::array<std::uint8_t, 2>{0xa0, 0x0f}, &expected[120]);
  std::ranges::copy(std::array<std::uint8_t, 2>{0x20, 0x4e}, &expected[184]);
  EXPECT_EQ(std::bit_cast<decltype(expected)>(current), expected);
  EXPECT_EQ(read_block(current, {kPool}, write_extension(view)).value().fence_timing, view.fence_timing);
}

TEST(TheFenceCoordinator, BacksOffUpToAMinuteAndCountsAnOutageOnce) {
  FenceCoordinator fence;
  EnginePolicy policy;
  policy.fence_attempts = 1;
  for (const int backoff_s : {5, 10, 20, 40, 60, 60}) {
    EXPECT_EQ(fence.start(kStart, true), backoff_s == 5);
    EXPECT_EQ(fence.on_result(kStart, FenceResult::unknown, policy), FenceCoordinator::Outcome::give_up);
    EXPECT_FALSE(fence.set_claims({.partner_down = true}).refund);
    EXPECT_FALSE(fence.tick(kStart + seconds(backoff_s - 1)));
    EXPECT_TRUE(fence.tick(kStart + seconds(backoff_s)));
  }
  fence.set_claims({});
  EXPECT_TRUE(fence.start(kStart, true)) << "a new outage";
}

TEST(TheFenceCoordinator, CancelsOnceAndRefundsOnlyIfNothingCanHaveBeenSwitched) {
  for (const FenceResult result : {FenceResult::failed, FenceResult::unknown}) {
    FenceCoordinator fence;
    fence.start(kStart, true);
    EXPECT_FALSE(fence.set_claims({.any = true}).cancel.value().withdraw_poison);
    EXPECT_FALSE(fence.set_claims({.any = true}).cancel);
    EXPECT_TRUE(fence.set_claims({}).cancel.value().withdraw_poison);
    EXPECT_TRUE(fence.in_flight());
    EXPECT_EQ(fence.on_result(kStart, result, {}), FenceCoordinator::Outcome::cancelled);
    EXPECT_EQ(fence.set_claims({}).refund, result == FenceResult::failed);
  }
}

TEST(TheSilence, IsRecordedOnlyIfThePartnerReturnsWithoutAReboot) {
  Silence silence;
  const auto see = [&](Verdict verdict, int at_s, std::uint8_t boot) {
    heartbeat::Assessment assessment;
    assessment.verdict = verdict;
    assessment.since = kStart + seconds(at_s);
    silence.on_verdict(assessment, BootId{{boot}});
  };
  see(Verdict::hung, 0, 1);
  see(Verdict::unreachable, 1, 1);
  EXPECT_EQ(silence.since(), kStart);
  see(Verdict::interconnect_lost, 2, 1);
  see(Verdict::alive, 5, 1);
  see(Verdict::unreachable, 10, 1);
  see(Verdict::ccm_gone, 90, 1);
  see(Verdict::alive, 95, 2);
  EXPECT_EQ(silence.longest(), seconds(2));
}

TEST_F(EngineContract, takes_no_pool_on_a_power_query_that_began_before_its_claim_was_durable) {
  settle();
  EngineConfig next = engine_->config();
  next.policy.silence = seconds(4);
  next.policy.queries_power = true;
  engine_->take_policy(now_, next, false);
  const EngineOutput down = verdict(Verdict::unreachable);
  EXPECT_EQ(count<QueryPower>(down), 0);
  EXPECT_EQ(count<QueryPower>(step(Durable{down.persist->generation})), 1);
  step(Durable{verdict(Verdict::alive).persist->generation});
  step(Durable{verdict(Verdict::unreachable).persist->generation});
  EXPECT_EQ(count<QueryPower>(step(PowerQueried{.off = true})), 1);
  EXPECT_EQ(state(), PoolState::fencing);
  step(PowerQueried{.off = true});
  EXPECT_EQ(state(), PoolState::acquiring);
}

TEST_F(EngineContract, AcceptsAReloadBetweenFailedFenceRounds) {
  settle();
  step(Durable{verdict(Verdict::unreachable).persist->generation});
  step(Durable{UINT64_MAX});
  EXPECT_EQ(engine_->under_way(), "b is being fenced");
  step(FenceDone{{FenceResult::failed, "ipmi", "wrong password", Duration{}}});
  ASSERT_EQ(state(), PoolState::fencing);
  ASSERT_EQ(engine_->under_way(), "");
  const EngineConfig next = engine_->config();
  engine_->take_policy(now_, next, true);
  now_ += next.policy.fence_retry;
  EXPECT_EQ(count<StartFence>(step(Tick{})), 1);
  EXPECT_EQ(engine_->under_way(), "b is being fenced");
}

}  // namespace
}  // namespace hapair::agent
