#include "agent/health/readiness/readiness_watch.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace hapair::agent {
namespace {

// Runs the watch against disks that answer at once, fail or hang. A step is one second.
class ReadinessWatchTest : public testing::Test, private Clock, private ProcessRunner {
 protected:
  static constexpr int kPools = 16;

  ReadinessWatchTest() {
    std::vector<PoolConfig> pools(kPools);
    for (int number = 0; PoolConfig & pool : pools) {
      ResourceConfig& resource = pool.resources.emplace_back();
      resource.type = "ocf:hapair:block-device";
      resource.provider = "hapair";
      resource.agent = "block-device";
      resource.parameters = {{"device", disk(number++)}};
    }
    watch_.configure(pools);
    advance(60);
  }

  static std::string disk(int number) { return "/dev/disk" + std::to_string(number); }

  void advance(int steps) {
    for (int step = 0; step < steps; ++step) {
      now_ += std::chrono::seconds(1);
      watch_.poll();
      for (auto call = calls_.begin(); call != calls_.end();) call = answer(*call) ? calls_.erase(call) : ++call;
      for (const auto& [name, time] : read_at_) {
        if (name != hung_) longest_unread_ = std::max(longest_unread_, now_ - time);
      }
    }
  }

  Instant now_ = Instant() + std::chrono::hours(1);
  std::string hung_;
  std::string failed_;
  int starts_ = 0;
  Duration longest_unread_{};
  ReadinessWatch watch_{*this, *this, "hapaird", [] {}};

 private:
  struct Running final : RunningProcess {
    void end_within(Duration /*time*/) override {}
  };
  struct Call {
    ProcessSpec spec;
    Done done;
    Instant began;
  };

  [[nodiscard]] Instant now() const override { return now_; }
  [[nodiscard]] std::int64_t wall_us() const override { return 0; }

  std::unique_ptr<RunningProcess> run(ProcessSpec spec, Done done) override {
    ++starts_;
    calls_.push_back({std::move(spec), std::move(done), now_});
    return std::make_unique<Running>();
  }

  bool answer(const Call& call) {
    ProcessResult result;
    result.end = ProcessResult::End::exited;
    for (const std::string& word : call.spec.argv) {
      const auto need = Need::parse(word);
      if (!need || need->kind != Need::Kind::disk) continue;
      result.out += "reading\t" + need->name + "\n";
      if (need->name == hung_) {
        if (now_ < call.began + call.spec.timeout) return false;
        result.end = ProcessResult::End::timed_out;
        break;
      }
      if (now_ == call.began) read_at_[need->name] = now_;
      if (need->name == failed_) result.out += "blocks\tcannot be read\n";
    }
    if (result.succeeded()) result.out += "reading\t\n";
    call.done(result);
    return true;
  }

  std::list<Call> calls_;
  std::map<std::string, Instant> read_at_;
};

TEST_F(ReadinessWatchTest, ReadyPoolsShareTheChecksBetweenTheirRehearsals) {
  starts_ = 0;
  advance(500);
  EXPECT_TRUE(watch_.all_checked());
  EXPECT_EQ(watch_.unready(), 0);
  EXPECT_LE(starts_, 10 * kPools + 40);
  EXPECT_GT(longest_unread_, Duration());
  EXPECT_LE(longest_unread_, std::chrono::seconds(17));
}

TEST_F(ReadinessWatchTest, AFailedDiskIsReportedOnlyForItsPool) {
  failed_ = disk(3);
  advance(19);
  EXPECT_EQ(watch_.unready(), 1U << 3U);
  failed_.clear();
  advance(4);
  EXPECT_EQ(watch_.unready(), 0);
}

TEST_F(ReadinessWatchTest, AHungDiskDoesNotDelayTheOtherPools) {
  hung_ = disk(0);
  advance(40);
  EXPECT_EQ(watch_.unready(), 1U);
  advance(200);
  EXPECT_EQ(watch_.unready(), 1U);
  EXPECT_LE(longest_unread_, std::chrono::seconds(18));
}

}  // namespace
}  // namespace hapair::agent
