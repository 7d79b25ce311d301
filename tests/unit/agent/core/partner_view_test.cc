#include "agent/core/model/partner_view.h"

#include <gtest/gtest.h>

#include <bit>

#include <random>

namespace hapair::agent {
namespace {

const std::vector<PoolName> kPools = {*PoolName::parse("pool-a"), *PoolName::parse("pool-b")};

std::optional<PartnerView> parsed(const ccm::AgentBlockLayout& block, const std::vector<PoolName>& pools) {
  return read_block(block, pools, write_extension({}));
}

PublishedView sample() {
  PublishedView view;
  view.node_state = NodeState::serving_both;
  view.leaving = true;
  view.pools.push_back(
      {kPools[0], Epoch(7), Epoch(9), PoolOwner::publisher, PoolState::released, PoolRequest::hand_over, true, false});
  view.pools.push_back(
      {kPools[1], Epoch(1), Epoch(), PoolOwner::reader, PoolState::elsewhere, PoolRequest::answer, false, true});
  return view;
}

TEST(PartnerView, has_a_copy_in_the_upper_bits_of_owner_and_request) {
  PublishedView view = sample();
  view.replicates = true;
  view.pools[0].copy = {CopyState::sole, true, CopyRequest::outdate, true};
  ccm::AgentBlockLayout block = write_block(view, 5, 11, 13, 17, 19);
  EXPECT_EQ(block.flags & 4, 4);
  EXPECT_EQ(block.pools[0].owner, 0x35);
  EXPECT_EQ(block.pools[0].request, 0x19);
  EXPECT_EQ(parsed(block, kPools).value().pools[0].copy, view.pools[0].copy);
  EXPECT_EQ(parsed(block, kPools).value().pools[0].owner, PoolOwner::publisher);
  block.flags ^= 4;
  EXPECT_FALSE(parsed(block, kPools));
}

TEST(PartnerView, is_read_as_it_was_written) {
  const auto view = parsed(write_block(sample(), 5, 11, 13, 17, 19), kPools);
  ASSERT_TRUE(view);
  EXPECT_EQ(view->serial, 5U);
  EXPECT_EQ(view->run_id, 11U);
  EXPECT_EQ(view->config_hash, 13U);
  EXPECT_EQ(view->saw_serial, 17U);
  EXPECT_EQ(view->saw_run_id, 19U);
  EXPECT_EQ(view->node_state, NodeState::serving_both);
  EXPECT_TRUE(view->leaving);
  ASSERT_EQ(view->pools.size(), 2U);
  EXPECT_EQ(view->pools[0].epoch, Epoch(7));
  EXPECT_EQ(view->pools[0].claim, Epoch(9));
  EXPECT_EQ(view->pools[0].owner, PoolOwner::publisher);
  EXPECT_EQ(view->pools[0].state, PoolState::released);
  EXPECT_EQ(view->pools[0].request, PoolRequest::hand_over);
  EXPECT_TRUE(view->pools[0].released);
  EXPECT_FALSE(view->pools[0].failed_there);
  EXPECT_EQ(view->pools[1].owner, PoolOwner::reader);
  EXPECT_EQ(view->pools[1].request, PoolRequest::answer);
  EXPECT_TRUE(view->pools[1].failed_there);
}

TEST(PartnerView, finds_the_pools_by_name_whatever_their_order_is_there) {
  const auto view = parsed(write_block(sample(), 5, 11, 13, 17, 19), {kPools[1], kPools[0]});
  ASSERT_TRUE(view);
  EXPECT_EQ(view->pools[0].owner, PoolOwner::reader);
  EXPECT_EQ(view->pools[1].owner, PoolOwner::publisher);
}

TEST(PartnerView, takes_a_pool_that_the_partner_does_not_list_for_one_that_may_answer_nothing) {
  const auto view = parsed(write_block(sample(), 5, 11, 13, 17, 19), {*PoolName::parse("other")});
  ASSERT_TRUE(view);
  EXPECT_EQ(view->pools[0].state, PoolState::probing);
  EXPECT_FALSE(holds_nothing(view->pools[0]));
}

TEST(PartnerView, is_nothing_before_the_first_publication) { EXPECT_FALSE(parsed(ccm::AgentBlockLayout{}, kPools)); }

TEST(PartnerView, is_nothing_where_a_field_has_no_meaning) {
  const ccm::AgentBlockLayout good = write_block(sample(), 5, 11, 13, 17, 19);
  const auto refused = [&good](auto spoil) {
    ccm::AgentBlockLayout bad = good;
    spoil(bad);
    return !parsed(bad, kPools);
  };
  EXPECT_TRUE(refused([](auto& b) { b.pool_count = ccm::kMaxPools + 1; }));
  EXPECT_TRUE(refused([](auto& b) { b.node_state = static_cast<std::uint8_t>(NodeState::maintenance) + 1; }));
  EXPECT_TRUE(refused([](auto& b) { b.pools[1].state = kPoolStates; }));
  EXPECT_TRUE(refused([](auto& b) { b.pools[1].owner = 3; }));
  EXPECT_TRUE(refused([](auto& b) { b.pools[0].request = 4; }));
}

TEST(PartnerView, survives_any_bytes) {
  std::mt19937_64 random(1);
  for (int i = 0; i < 20000; ++i) {
    ccm::AgentBlockLayout block = write_block(sample(), 5, 11, 13, 17, 19);
    auto* bytes = reinterpret_cast<unsigned char*>(&block);
    for (int flips = 0; flips < 8; ++flips) bytes[random() % sizeof block] = static_cast<unsigned char>(random());
    const auto view = parsed(block, kPools);
    if (!view) continue;
    EXPECT_EQ(view->pools.size(), kPools.size());
    for (const PartnerPool& pool : view->pools) EXPECT_FALSE(holds_nothing(pool) && may_run(pool));
  }
}

TEST(PartnerView, holds_nothing_only_where_nothing_runs_is_owned_or_claimed) {
  for (std::uint8_t state = 0; state < kPoolStates; ++state) {
    PartnerPool pool;
    pool.state = static_cast<PoolState>(state);
    pool.owner = PoolOwner::reader;
    const bool idle =
        pool.state == PoolState::unsettled || pool.state == PoolState::elsewhere || pool.state == PoolState::requesting;
    EXPECT_EQ(holds_nothing(pool), idle) << text_of(pool.state);
    EXPECT_FALSE(holds_nothing(pool) && may_run(pool)) << text_of(pool.state);
    pool.claim = Epoch(3);
    EXPECT_FALSE(holds_nothing(pool)) << text_of(pool.state);
    pool.claim = Epoch();
    pool.owner = PoolOwner::publisher;
    EXPECT_FALSE(holds_nothing(pool)) << text_of(pool.state);
  }
}

TEST(PartnerView, HasTheLeaseTimeAndTheArbiter) {
  PublishedView shown = sample();
  shown.lease_over = std::chrono::milliseconds(21'000);
  shown.mailbox = 0x1234'5678'9abc'def0;
  const auto view = parsed(write_block(shown, 5, 11, 13, 17, 19), kPools);
  ASSERT_TRUE(view);
  EXPECT_EQ(view->lease_over, std::chrono::milliseconds(21'000));
  EXPECT_EQ(view->mailbox, 0x1234'5678'9abc'def0U);
}

TEST(PartnerView, with_a_lease_that_never_ends_is_refused) {
  PublishedView shown = sample();
  shown.lease_over = std::chrono::hours(2);
  EXPECT_FALSE(parsed(write_block(shown, 5, 11, 13, 17, 19), kPools));
}

TEST(RecoveryFlags, HaveFixedBytesAndAreAbsentFromAnOlderBlock) {
  const PoolName name = *PoolName::parse("pool-a");
  PublishedView view;
  view.pools.emplace_back().name = name;
  const PartnerView older = parsed(write_block(view, 1, 1, 0, 0, 0), {name}).value();
  EXPECT_FALSE(older.evacuating || older.no_takeover || older.fences_on_request || older.pools[0].wants_fence);
  EXPECT_FALSE(older.pools[0].network);

  view.evacuating = view.no_takeover = view.fences_on_request = view.pools[0].wants_fence = true;
  view.pools[0].network = NetworkFaults{2, 4};
  view.pools[0].digest = 0x0506;
  view.pools[0].directive = {0x01020308};
  view.standby.own = {0x11};
  const ccm::AgentBlockLayout block = write_block(view, 1, 1, 0, 0, 0);
  EXPECT_EQ(block.flags, 0x78);
  EXPECT_EQ(block.pools[0].directive, 0x01020308U);
  EXPECT_EQ(block.pools[2].node_word, 0x11U);
  const auto bytes = std::bit_cast<std::array<std::uint8_t, 64>>(block.pools[0]);
  EXPECT_EQ(std::vector(bytes.begin() + 48, bytes.begin() + 56),
            (std::vector<std::uint8_t>{2, 4, 6, 5, 0, 0, 0, 0xc0}));
  const PartnerView read = parsed(block, {name}).value();
  EXPECT_TRUE(read.evacuating && read.no_takeover && read.fences_on_request && read.pools[0].wants_fence);
  EXPECT_EQ(read.pools[0].network, view.pools[0].network);
}

TEST(UsageDigests, FillTheLastEightNodeWords) {
  PublishedView view;
  std::vector<PoolName> names;
  for (std::size_t i = 0; i < ccm::kMaxPools; ++i) {
    names.push_back(*PoolName::parse("pool-" + std::to_string(i)));
    view.pools.emplace_back().name = names.back();
    view.pools.back().usage_digest = static_cast<std::uint16_t>(0x100 + i);
    view.pools.back().unsynced = 5;
  }
  const ccm::AgentBlockLayout block = write_block(view, 1, 1, 0, 0, 0);
  EXPECT_EQ(block.pools[8].node_word, 0xa101a100U);
  EXPECT_EQ(block.pools[15].node_word, 0xa10fa10eU);
  EXPECT_EQ(parsed(block, {names[15]}).value().pools[0].unsynced, 5);
}

TEST(StatusExtension, HasFixedBytesAndIsAbsentFromAnOlderPartner) {
  PublishedView view = sample();
  view.lease = {.offered = true, .armed = true};
  view.pools[1].full_digests = {0x1122334455667788, 0x99aabbccddeeff00};
  view.pools[1].ballot_epoch = Epoch(9);
  view.pools[1].storage = {.revision = 3, .digest = 4, .identity = 5, .filter = 6};
  ccm::AgentExtensionLayout expected{};
  expected.words[0] = 0x0015'0002;
  expected.words[38] = 0x1122334455667788;
  expected.words[39] = 0x99aabbccddeeff00;
  expected.words[40] = 9;
  expected.words[41] = 3;
  expected.words[42] = 0x5'0000'0004;
  expected.words[43] = 6;
  EXPECT_EQ(write_extension(view), expected);
  const ccm::AgentBlockLayout block = write_block(view, 1, 1, 0, 0, 0);
  EXPECT_TRUE(is_too_old(block, {}));
  EXPECT_FALSE(read_block(block, kPools, {}));
  EXPECT_FALSE(is_too_old({}, {})) << "it has published nothing yet";

  expected.words[0] += 1;  // a later version, with a field that is unknown here
  expected.words[1] = 77;
  const PartnerView read = read_block(block, {kPools[1]}, expected).value();
  EXPECT_EQ(read.lease, view.lease);
  EXPECT_EQ(read.pools[0].full_digests, view.pools[1].full_digests);
  EXPECT_EQ(read.pools[0].ballot_epoch, Epoch(9));
  EXPECT_EQ(read.pools[0].storage, view.pools[1].storage);
  expected.words[0] = 0x0005'0001;  // 0.5.0
  EXPECT_FALSE(read_block(block, {kPools[1]}, expected).value().pools[0].storage);
  expected.words[40] = UINT64_MAX;
  EXPECT_FALSE(read_block(block, kPools, expected));
}

TEST(FenceTargets, ShareTwoNodeWordsWithTheStorageFlags) {
  PublishedView view;
  view.pools.emplace_back().name = kPools[0];
  view.pools[0].in_use = view.reloading = true;
  view.fence_targets = {0x7fffff, 0x123456};
  const ccm::AgentBlockLayout block = write_block(view, 1, 1, 0, 0, 0);
  EXPECT_EQ(block.pools[6].node_word, 0xffff0001U);
  EXPECT_EQ(block.pools[7].node_word, 0x123456ffU);
  EXPECT_EQ(parsed(block, kPools).value().fence_targets, view.fence_targets);
}

}  // namespace
}  // namespace hapair::agent
