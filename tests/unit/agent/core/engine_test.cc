// What a scenario cannot show: the contract of the engine with the shell around it. The flows of two nodes are in
// tests/scenario.
#include <algorithm>

#include "tests/unit/agent/core/engine_rig.h"

namespace hapair::agent {
namespace {

TEST_F(EngineContract, asks_for_the_fence_only_after_it_was_told_that_the_claim_is_durable) {
  settle();
  const EngineOutput down = verdict(Verdict::unreachable);
  ASSERT_TRUE(down.persist);
  EXPECT_GT(down.persist->state.pools[0].claim, Epoch(3));
  EXPECT_EQ(count<StartFence>(down), 0);
  EXPECT_EQ(count<StartFence>(step(Tick{})), 0);
  EXPECT_EQ(count<StartFence>(step(Durable{down.persist->generation})), 1);
}

TEST_F(EngineContract, publishes_nothing_before_the_record_is_loaded) {
  settle();
  Engine restarted(engine_->config());
  EXPECT_FALSE(restarted.step(now_, FaultsSeen{{.node = NodeFaults::kUnchecked}}).publish);
  EXPECT_TRUE(restarted.step(now_, Started{}).publish);
  EXPECT_EQ(node_word(restarted.block(), NodeField::faults), NodeFaults::kUnchecked);
}

TEST_F(EngineContract, says_of_a_pool_whose_claim_may_be_withdrawn_when_it_is_claimed_again) {
  settle();
  const EngineOutput down = verdict(Verdict::unreachable);
  step(Durable{down.persist->generation});
  ASSERT_EQ(state(), PoolState::fencing);
  const EngineOutput gone = verdict(Verdict::ccm_gone);
  const auto told =
      std::ranges::find_if(gone.records, [](const Record& record) { return record.kind == "implication"; });
  ASSERT_NE(told, gone.records.end());
  EXPECT_EQ(told->text.find("manually"), std::string::npos) << told->text;
}

TEST_F(EngineContract, with_its_own_link_down_lets_a_partner_that_may_be_well_go_first) {
  settle();
  heartbeat::Assessment blind;
  blind.verdict = Verdict::unreachable;
  blind.since = now_;
  blind.own_link_down = true;
  EngineConfig next = engine_->config();
  next.policy.fence_acting = seconds(1);
  engine_->take_policy(now_, next, false);
  partner_serves(3);
  EXPECT_EQ(count<StartFence>(step(Durable{step(PartnerAssessed{blind}).persist->generation})), 0);
  EXPECT_EQ(state(), PoolState::fencing) << "on a direct cable the link dies with the partner: proof is not delayed";
  now_ += milliseconds(3999);
  blind.own_link_down = false;
  EXPECT_EQ(count<StartFence>(step(PartnerAssessed{blind})), 0) << "the carrier returns before the traffic does";
  now_ = engine_->next_wakeup().value();
  EXPECT_EQ(now_, blind.since + seconds(4));
  EXPECT_EQ(count<StartFence>(step(Tick{})), 1);
}

TEST_F(EngineContract, starts_nothing_before_the_epoch_is_durable) {
  settle();
  const EngineOutput down = verdict(Verdict::unreachable);
  step(Durable{down.persist->generation});
  step(Durable{UINT64_MAX});  // the count of fences
  const EngineOutput fenced = step(FenceDone{{FenceResult::confirmed, "ipmi", "", Duration{}}});
  ASSERT_TRUE(fenced.persist);
  EXPECT_TRUE(fenced.persist->state.pools[0].held);
  EXPECT_EQ(fenced.persist->state.pools[0].epoch, down.persist->state.pools[0].claim);
  EXPECT_EQ(count<RunResource>(fenced), 0);
  EXPECT_EQ(engine_->block().pools[0].epoch, 3U) << "what is not durable is not shown";
  const EngineOutput durable = step(Durable{fenced.persist->generation});
  EXPECT_EQ(count<RunResource>(durable), 1);
  EXPECT_EQ(engine_->block().pools[0].epoch, fenced.persist->state.pools[0].epoch.value());
}

TEST_F(EngineContract, starts_nothing_when_the_epoch_cannot_be_written) {
  settle();
  const EngineOutput down = verdict(Verdict::unreachable);
  step(Durable{down.persist->generation});
  step(Durable{UINT64_MAX});  // the count of fences
  const EngineOutput fenced = step(FenceDone{{FenceResult::confirmed, "ipmi", "", Duration{}}});
  const EngineOutput failed = step(NotDurable{fenced.persist->generation, "no space left on device"});
  EXPECT_EQ(count<RunResource>(failed), 0);
  EXPECT_EQ(state(), PoolState::elsewhere);
  EXPECT_EQ(engine_->node_state(), NodeState::failed);
  EXPECT_FALSE(engine_->node_reason().empty());
}

TEST_F(EngineContract, writes_one_record_at_a_time) {
  settle();
  const EngineOutput down = verdict(Verdict::unreachable);
  ASSERT_TRUE(down.persist);
  const EngineOutput back = verdict(Verdict::alive);
  EXPECT_EQ(state(), PoolState::elsewhere);
  EXPECT_FALSE(back.persist) << "the claim is still being written";
  const EngineOutput next = step(Durable{down.persist->generation});
  ASSERT_TRUE(next.persist);
  EXPECT_EQ(next.persist->generation, down.persist->generation + 1);
  EXPECT_EQ(next.persist->state.pools[0].claim, Epoch());
  EXPECT_EQ(count<StartFence>(next), 0) << "the claim was withdrawn while it was written";
}

TEST_F(EngineContract, tries_a_write_that_failed_again) {
  step(Started{std::nullopt, std::nullopt, boot_});
  probed(ActionOutcome::not_running);
  verdict(Verdict::alive);
  const EngineOutput seen = partner_serves(3);
  ASSERT_TRUE(seen.persist);
  EXPECT_FALSE(step(NotDurable{seen.persist->generation, "no space left on device"}).persist) << "not at once";
  ASSERT_TRUE(engine_->next_wakeup());
  now_ = *engine_->next_wakeup();
  const EngineOutput again = step(Tick{});
  ASSERT_TRUE(again.persist);
  EXPECT_EQ(again.persist->state.pools[0].owner, kPartner);
}

TEST_F(EngineContract, takes_unknown_for_not_confirmed) {
  settle();
  step(Durable{verdict(Verdict::unreachable).persist->generation});
  step(Durable{UINT64_MAX});  // the count of fences
  EngineOutput answer = step(FenceDone{{FenceResult::unknown, "ipmi", "no answer", Duration{}}});
  EXPECT_EQ(state(), PoolState::fencing);
  EXPECT_FALSE(answer.persist);
  now_ += seconds(1);
  EXPECT_EQ(count<StartFence>(step(Tick{})), 1);
  answer = step(FenceDone{{FenceResult::failed, "ipmi", "refused", Duration{}}});
  EXPECT_EQ(state(), PoolState::elsewhere) << "no attempt is left";
  EXPECT_FALSE(engine_->node_reason().empty());
  step(Durable{answer.persist.value().generation});
  now_ += seconds(5);
  EXPECT_EQ(count<StartFence>(step(Durable{step(Tick{}).persist.value().generation})), 1) << "after the backoff";
}

TEST_F(EngineContract, takes_another_policy_while_nothing_is_under_way_and_tries_anew) {
  settle();
  EXPECT_EQ(engine_->under_way(), "");
  EngineConfig next = engine_->config();
  next.policy.fence_attempts = 1;
  engine_->take_policy(now_, next, true);
  const EngineOutput down = verdict(Verdict::unreachable);
  EXPECT_EQ(engine_->under_way(), "pool-b is claiming");
  step(Durable{down.persist->generation});
  step(Durable{UINT64_MAX});  // the count of fences
  EXPECT_EQ(engine_->under_way(), "b is being fenced");
  const EngineOutput failed = step(FenceDone{{FenceResult::failed, "ipmi", "wrong password", Duration{}}});
  EXPECT_EQ(state(), PoolState::elsewhere) << "one attempt, as the new policy says";
  if (failed.persist) step(Durable{failed.persist->generation});
  now_ += seconds(1);
  engine_->take_policy(now_, next, false);
  step(Tick{});
  EXPECT_EQ(state(), PoolState::elsewhere) << "what was changed has nothing to do with it";
  engine_->take_policy(now_, next, true);
  step(Tick{});
  EXPECT_EQ(state(), PoolState::claiming) << "the password was corrected";
}

TEST_F(EngineContract, names_in_each_record_of_a_command_who_gave_it) {
  settle();
  const EngineOutput out =
      step(OperatorCommand{.kind = OperatorCommand::Kind::takeover, .by = "anna (uid 1000, pid 7)"});
  ASSERT_GE(out.records.size(), 2U);
  for (const Record& record : out.records) {
    EXPECT_TRUE(
        std::ranges::count(record.fields, std::pair<std::string, std::string>("by", "anna (uid 1000, pid 7)")) == 1)
        << record.kind;
  }
}

TEST_F(EngineContract, ignores_the_answer_of_a_fence_that_it_did_not_ask_for) {
  settle();
  const EngineOutput stray = step(FenceDone{{FenceResult::confirmed, "ipmi", "", Duration{}}});
  EXPECT_FALSE(stray.persist);
  EXPECT_EQ(state(), PoolState::elsewhere);
}

TEST_F(EngineContract, never_takes_a_pool_from_a_partner_that_only_boots_leaves_or_is_heard_elsewhere) {
  settle();
  for (const Verdict verdict_ : {Verdict::rebooted, Verdict::leaving, Verdict::interconnect_lost, Verdict::unknown,
                                 Verdict::unproven, Verdict::alive}) {
    verdict(verdict_);
    now_ += seconds(3600);
    EXPECT_EQ(count<StartFence>(step(Tick{})), 0) << heartbeat::text_of(verdict_);
    EXPECT_EQ(state(), PoolState::elsewhere) << heartbeat::text_of(verdict_);
  }
}

TEST_F(EngineContract, asks_for_no_wakeup_that_has_passed_where_it_may_not_act) {
  settle();
  OperatorCommand stop;
  step(ShutdownAsked{});  // this node takes nothing any more
  verdict(Verdict::agent_hung);
  now_ += seconds(60);
  step(Tick{});
  const auto due = engine_->next_wakeup();
  EXPECT_TRUE(!due || *due > now_);
}

TEST_F(EngineContract, touches_nothing_with_a_record_that_cannot_be_read) {
  const EngineOutput started = step(Started{std::nullopt, "state: the checksum does not match", boot_});
  EXPECT_EQ(count<SaveMemory>(started), std::ssize(started.commands)) << "only an earlier proof is dropped";
  EXPECT_FALSE(started.persist);
  EXPECT_EQ(engine_->node_state(), NodeState::offline);
  EXPECT_NE(engine_->node_reason().text().find("hapair reset-state"), std::string::npos);
  verdict(Verdict::unreachable);
  now_ += seconds(60);
  EXPECT_TRUE(step(Tick{}).commands.empty());
  OperatorCommand takeover;
  const EngineOutput refused = step(takeover);
  ASSERT_TRUE(refused.reply);
  EXPECT_FALSE(refused.reply->accepted);
}

TEST_F(EngineContract, discards_an_unreadable_record_when_the_operator_says_so_and_looks_what_runs) {
  step(Started{std::nullopt, "state: the checksum does not match", boot_});
  OperatorCommand reset;
  reset.kind = OperatorCommand::Kind::reset_record;
  reset.by = "root";
  const EngineOutput output = step(reset);
  ASSERT_TRUE(output.reply);
  EXPECT_TRUE(output.reply->accepted);
  EXPECT_EQ(count<DiscardRecord>(output), 1);
  ASSERT_EQ(count<RunResource>(output), 1);
  EXPECT_EQ(engine_->node_state(), NodeState::joining);
}

TEST_F(EngineContract, numbers_decisions_above_those_of_earlier_lives) {
  const EngineOutput started = step(Started{std::nullopt, std::nullopt, boot_});
  ASSERT_FALSE(started.records.empty());
  EXPECT_GE(started.records.front().decision, 40U);
}

TEST_F(EngineContract, counts_the_rows_that_were_taken) {
  settle();
  EXPECT_EQ(engine_->rows_taken().size(), transitions().size());
  EXPECT_GT(std::ranges::count_if(engine_->rows_taken(), [](std::uint64_t taken) { return taken > 0; }), 0);
}

// The partner, which serves its pool in its first life, is seen in `life` of its kernel.
class EngineSeesReboot : public EngineContract {
 protected:
  static BootId life(std::uint8_t number) {
    BootId id;
    id.bytes[0] = 0xb0;
    id.bytes[1] = number;
    return id;
  }
  EngineOutput seen(std::uint8_t number, ccm::BootPhase phase) {
    now_ += milliseconds(10);
    return step(PartnerSeen{{now_, life(number), phase}});
  }
  EngineOutput block(std::uint8_t number, PoolOwner owner, PoolState state, PoolRequest request) {
    PublishedView view;
    view.pools.push_back(
        {kPool, Epoch(owner == PoolOwner::nobody ? 0 : 3), Epoch(), owner, state, request, false, false});
    return step(with_extension({write_block(view, ++partner_serial_, 10U + number, 0, 0, 0), life(number)}));
  }
  void settle_with_boot() {
    step(Started{std::nullopt, std::nullopt, boot_});
    probed(ActionOutcome::not_running);
    seen(1, ccm::BootPhase::storage_active);
    verdict(Verdict::alive);
    const EngineOutput out = block(1, PoolOwner::publisher, PoolState::serving, PoolRequest::none);
    ASSERT_TRUE(out.persist);
    step(Durable{out.persist->generation});
    ASSERT_EQ(state(), PoolState::elsewhere);
  }
};

TEST_F(EngineSeesReboot, TakesThePoolOnceTheClaimIsDurableAndFencesNobody) {
  settle_with_boot();
  seen(2, ccm::BootPhase::early);
  const EngineOutput claim = verdict(Verdict::rebooted);
  ASSERT_EQ(state(), PoolState::claiming);
  ASSERT_TRUE(claim.persist);
  seen(2, ccm::BootPhase::early);
  EXPECT_EQ(state(), PoolState::claiming) << "the claim is not on disk yet";
  const EngineOutput taken = step(Durable{claim.persist->generation});
  EXPECT_EQ(count<StartFence>(taken), 0);
  EXPECT_EQ(state(), PoolState::acquiring);
  ASSERT_TRUE(taken.persist);
  EXPECT_EQ(taken.persist->state.pools[0].owner, kSelf);
}

TEST_F(EngineSeesReboot, DoesNotFenceANewBootThatFallsSilent) {
  settle_with_boot();
  seen(2, ccm::BootPhase::early);
  const EngineOutput claim = verdict(Verdict::rebooted);
  step(Durable{claim.persist->generation});
  now_ += milliseconds(40);
  EXPECT_EQ(count<StartFence>(verdict(Verdict::unreachable)), 0);
  EXPECT_EQ(state(), PoolState::acquiring);
}

TEST_F(EngineSeesReboot, claims_nothing_for_a_new_incarnation_in_the_same_life) {
  settle_with_boot();
  for (const auto phase : {ccm::BootPhase::early, ccm::BootPhase::root, ccm::BootPhase::unknown}) {
    seen(1, phase);
    verdict(Verdict::rebooted);
    EXPECT_EQ(state(), PoolState::elsewhere);
  }
}

TEST_F(EngineSeesReboot, FencesANewBootThatItHasAnswered) {
  settle_with_boot();
  seen(2, ccm::BootPhase::root);
  verdict(Verdict::alive);
  const EngineOutput asked = block(2, PoolOwner::nobody, PoolState::asking, PoolRequest::answer);
  if (asked.persist) step(Durable{asked.persist->generation});
  ASSERT_EQ(engine_->block().saw_partner_life, 12U);
  const EngineOutput claim = verdict(Verdict::unreachable);
  ASSERT_TRUE(claim.persist);
  EXPECT_EQ(count<StartFence>(step(Durable{claim.persist->generation})), 1);
}

TEST_F(EngineSeesReboot, says_that_it_hears_nothing_also_when_it_remembers_nothing_of_the_partner) {
  settle_with_boot();
  EXPECT_EQ(engine_->block().saw_partner_life, 11U);
  seen(2, ccm::BootPhase::early);
  verdict(Verdict::unreachable);
  now_ += seconds(1);
  EXPECT_TRUE(step(Tick{}).publish);
  EXPECT_EQ(engine_->block().saw_partner_life, 0U);
}

TEST_F(EngineSeesReboot, forgets_the_partners_life_when_its_own_kernel_booted) {
  DurableState old;
  old.boot_id.bytes[0] = 99;
  PoolDurable entry;
  entry.pool = kPool;
  entry.owner = kPartner;
  entry.epoch = Epoch(3);
  entry.partner_boot = life(1);
  old.pools = {entry};
  step(Started{old, std::nullopt, boot_});
  probed(ActionOutcome::not_running);
  seen(2, ccm::BootPhase::early);
  verdict(Verdict::rebooted);
  EXPECT_EQ(state(), PoolState::unsettled) << "it asks; it takes nothing on what it knew before it was away";
}

TEST_F(EngineSeesReboot, tells_once_that_a_boot_stalls_and_once_that_it_goes_on) {
  settle_with_boot();
  heartbeat::Assessment assessment;
  assessment.verdict = Verdict::alive;
  assessment.since = engine_->assessment().since;
  assessment.stalled = heartbeat::PhaseStall{life(1), ccm::BootPhase::storage_starting, seconds(61), seconds(60)};
  const auto kinds = [](const EngineOutput& out) {
    std::string all;
    for (const Record& record : out.records) all += record.kind + " ";
    return all;
  };
  EXPECT_EQ(kinds(step(PartnerAssessed{assessment})), "phase-stalled ");
  EXPECT_EQ(kinds(step(PartnerAssessed{assessment})), "");
  assessment.stalled.reset();
  EXPECT_EQ(kinds(step(PartnerAssessed{assessment})), "phase-moved-on ");
}

}  // namespace
}  // namespace hapair::agent
