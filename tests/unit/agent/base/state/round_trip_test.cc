// Random values survive encoding and decoding, and a flipped bit is noticed. The seeds are fixed.
#include <gtest/gtest.h>

#include <random>

#include "agent/base/state/state_format.h"
#include "agent/core/model/partner_view.h"
#include "ccm/wire/connect_data.h"
#include "ccm/wire/mailbox_disk.h"
#include "ccm/wire/mailbox_page.h"

namespace hapair::agent {
namespace {

class RoundTrip : public testing::TestWithParam<unsigned> {
 protected:
  static constexpr int kRuns = 200;

  std::uint64_t below(std::uint64_t limit) { return random_() % limit; }
  bool coin() { return below(2) == 1; }
  template <class Name>
  Name name(char first) {
    std::string text(1, first);
    for (auto left = below(31); left > 0; --left) text += "abcXYZ019-_."[below(12)];
    return *Name::parse(text);
  }
  template <class Array>
  void scramble(Array& bytes) {
    for (auto& byte : bytes) byte = static_cast<typename Array::value_type>(random_());
  }
  template <class Bytes>
  Bytes flipped(Bytes bytes, std::size_t within) {
    bytes.at(below(within)) ^= static_cast<std::byte>(1U << below(8));
    return bytes;
  }

  std::mt19937_64 random_{GetParam()};
};

TEST_P(RoundTrip, OfTheStateFile) {
  for (int run = 0; run < kRuns; ++run) {
    const StateIdentity identity{name<PairName>('p'), name<NodeName>('n')};
    DurableState state;
    scramble(state.boot_id.bytes);
    state.pools.resize(below(ccm::kMaxPools + 1));
    char first = 'a';
    for (PoolDurable& pool : state.pools) {
      pool.pool = name<PoolName>(first++);
      pool.epoch = Epoch(1 + below(1ULL << 40));
      pool.owner = coin() ? identity.node : name<NodeName>('o');
      pool.claim = Epoch(coin() ? 0 : pool.epoch.value() + 1);
      pool.released = coin();
      pool.held = coin();
      pool.leased = coin();
      scramble(pool.partner_boot.bytes);
    }
    const auto bytes = encode_state(identity, state);
    ASSERT_EQ(decode_state(identity, bytes), state);
    ASSERT_FALSE(decode_state(identity, flipped(bytes, bytes.size())));
    ASSERT_FALSE(decode_state(identity, std::span(bytes).first(below(bytes.size()))));
  }
}

TEST_P(RoundTrip, OfThePublishedPools) {
  for (int run = 0; run < kRuns; ++run) {
    PublishedView view;
    view.pools.resize(1 + below(ccm::kMaxPools));
    std::vector<PoolName> names;
    for (PublishedPool& pool : view.pools) {
      pool.name = names.emplace_back(name<PoolName>(static_cast<char>('a' + names.size())));
      pool.epoch = Epoch(random_());
      pool.claim = Epoch(random_());
      pool.released = coin();
    }
    std::ranges::reverse(names);
    const auto read = read_block(write_block(view, 1, 1, random_(), 0, 0), names, write_extension(view));
    ASSERT_TRUE(read);
    const auto fields = [](const auto& pool) { return std::tie(pool.epoch, pool.claim, pool.released); };
    for (std::size_t i = 0; i < names.size(); ++i)
      ASSERT_EQ(fields(read->pools[i]), fields(view.pools[names.size() - 1 - i]));
  }
}

TEST_P(RoundTrip, OfTheMailboxDiskHeader) {
  for (int run = 0; run < kRuns; ++run) {
    const ccm::DiskPair pair{name<PairName>('p'), name<NodeName>('a'), name<NodeName>('b')};
    ccm::DiskAreaId id{};
    scramble(id);
    const auto block = encode_disk_header(pair, id);
    ASSERT_EQ(ccm::check_disk_header(block, {pair.pair, pair.partner, pair.node}), id);
    ASSERT_FALSE(check_disk_header(flipped(block, sizeof(ccm::DiskHeaderLayout)), pair));
  }
}

TEST_P(RoundTrip, OfAConnectionsAnswer) {
  for (int run = 0; run < kRuns; ++run) {
    ccm::ConnectAnswer answer;
    for (ccm::RemoteRegion& region : answer.regions) {
      region = {below(1ULL << 48), static_cast<std::uint32_t>(random_()), static_cast<std::uint32_t>(random_())};
    }
    const ccm::ConnectBytes bytes = encode(answer);
    const auto read = ccm::parse_connect_answer(bytes);
    ASSERT_TRUE(read);
    ASSERT_EQ(read->regions, answer.regions);
    ASSERT_FALSE(ccm::parse_connect_answer(flipped(bytes, bytes.size())));
  }
}

TEST_P(RoundTrip, OfAHandshakeRecord) {
  ASSERT_TRUE(ccm::start_crypto());
  for (int run = 0; run < kRuns; ++run) {
    ccm::RecordView record;
    record.pair = name<PairName>('p');
    record.from = name<NodeName>('n');
    record.from_incarnation = Incarnation(1 + below(1ULL << 62));
    record.to_incarnation = Incarnation(1 + below(1ULL << 62));
    scramble(record.from_boot_id.bytes);
    scramble(record.from_nonce);
    scramble(record.to_nonce);
    const auto bytes = encode_record(record, ccm::Key());
    const auto read = parse_record(bytes, record.kind);
    ASSERT_TRUE(read);
    ASSERT_EQ(std::tie(read->pair, read->from, read->from_nonce, read->to_nonce),
              std::tie(record.pair, record.from, record.from_nonce, record.to_nonce));
    ASSERT_EQ(encode_record(*read, ccm::Key()), bytes);
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, RoundTrip, testing::Values(1U, 2U, 3U));

}  // namespace
}  // namespace hapair::agent
