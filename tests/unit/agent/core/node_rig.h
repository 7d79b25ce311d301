// The lowest of the engine's classes, on node "a" with one pool whose home is "b".
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "agent/core/pair/pair_state.h"

namespace hapair::agent {

using heartbeat::Verdict;
using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::IsEmpty;

class NodeRig : public testing::Test {
 protected:
  static EngineConfig make_config() {
    EngineConfig config;
    config.self = *NodeName::parse("a");
    config.partner = *NodeName::parse("b");
    config.pools = {{*PoolName::parse("pool"), config.partner, std::vector<ResourcePlan>(1)}};
    config.run_id = 5;
    config.policy.beats_end = milliseconds(500);
    config.policy.lease = seconds(4);
    config.policy.lease_stop = seconds(10);
    return config;
  }
  static BootId boot(std::uint8_t number) {
    BootId id;
    id.bytes[0] = number;
    return id;
  }

  NodeRig() {
    lifecycle_.start(now_);
    advance({});
    EXPECT_TRUE(store_.load(std::nullopt, boot(1)));
  }

  void advance(Duration time) { lifecycle_.begin_step(now_ += time); }
  std::uint64_t write() {
    const std::uint64_t generation = store_.next_write(now_, true).value().generation;
    store_.on_written(generation);
    return generation;
  }
  // These two take the output so far.
  std::vector<std::string> kinds() {
    std::vector<std::string> all;
    for (const Record& record : out_.take().records) all.push_back(record.kind);
    return all;
  }
  template <class T>
  std::optional<T> sent() {
    for (const Command& command : out_.take().commands) {
      if (const auto* found = std::get_if<T>(&command)) return *found;
    }
    return std::nullopt;
  }

  Instant now_ = Instant(seconds(100));
  PairState state_{make_config(), {}};
  EngineConfig& config_ = state_.config;
  Outbox& out_ = state_.out;
  Lifecycle& lifecycle_ = state_.lifecycle;
  OwnershipStore& store_ = state_.store;
};

}  // namespace hapair::agent
