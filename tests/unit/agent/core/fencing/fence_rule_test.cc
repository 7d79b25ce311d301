// Which rules bind which reason for a fence.
#include "agent/core/fencing/fence_rule.h"

#include <gtest/gtest.h>

#include <array>
#include <utility>

namespace hapair::agent {
namespace {

constexpr std::array kProtections{
    std::pair{&FenceFacts::never_heard, FenceRule::never_heard},
    std::pair{&FenceFacts::preempted, FenceRule::preempted},
    std::pair{&FenceFacts::partner_lives, FenceRule::partner_lives},
    std::pair{&FenceFacts::only_partner_has_clients, FenceRule::no_clients},
    std::pair{&FenceFacts::quorum_withholds, FenceRule::quorum},
    std::pair{&FenceFacts::only_partner_has_copy, FenceRule::only_copy},
    std::pair{&FenceFacts::signs_pending, FenceRule::signs_pending},
};

FenceRule rule_with(FenceReason reason, bool FenceFacts::* fact) {
  FenceFacts facts{.reason = reason};
  facts.*fact = true;
  return first_rule_against(facts);
}

TEST(FenceRuleOrder, NoAutomaticReasonBypassesAProtection) {
  for (const FenceReason reason : {FenceReason::takeover, FenceReason::held_writes, FenceReason::request}) {
    EXPECT_EQ(first_rule_against({.reason = reason}), FenceRule::allowed);
    for (const auto& [fact, rule] : kProtections) {
      EXPECT_EQ(rule_with(reason, fact), rule);
      EXPECT_FALSE(wants_fence(rule));
    }
  }
}

TEST(FenceRuleOrder, AnOperatorOverridesTheProtections) {
  for (const FenceReason reason : {FenceReason::operator_, FenceReason::force}) {
    for (const auto& [fact, rule] : kProtections) EXPECT_EQ(rule_with(reason, fact), FenceRule::allowed);
  }
}

TEST(FenceRuleOrder, OnlyAForcedTakeoverFencesDuringAShutdown) {
  EXPECT_EQ(rule_with(FenceReason::operator_, &FenceFacts::shutting_down), FenceRule::on_hold);
  EXPECT_EQ(rule_with(FenceReason::held_writes, &FenceFacts::shutting_down), FenceRule::on_hold);
  EXPECT_EQ(rule_with(FenceReason::force, &FenceFacts::shutting_down), FenceRule::allowed);
}

TEST(FenceRuleOrder, TheLimitStopsATakeoverButNotHeldWrites) {
  EXPECT_EQ(rule_with(FenceReason::takeover, &FenceFacts::limit_reached), FenceRule::limit);
  EXPECT_EQ(rule_with(FenceReason::held_writes, &FenceFacts::limit_reached), FenceRule::allowed);
}

}  // namespace
}  // namespace hapair::agent
