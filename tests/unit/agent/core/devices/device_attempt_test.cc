#include "agent/core/devices/device_attempt.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <variant>

namespace hapair::agent {
namespace {

using std::chrono::seconds;

// The fence begins 5 s into the first query to a BMC that is listed before the disks.
class BmcBeforeDisks : public testing::Test {
 protected:
  BmcBeforeDisks() {
    bmc_.begin_reading(kStart, {});
    attempt_.emplace(kStart + seconds(5), round_, 0);
  }
  template <typename Output>
  [[nodiscard]] bool produced() const {
    return std::ranges::any_of(out_, [](const FenceOutput& one) { return std::holds_alternative<Output>(one); });
  }

  static constexpr Instant kStart{seconds(100)};
  DeviceState bmc_{{.name = "bmc", .level = 1, .status = StatusMeaning::power, .timeout = seconds(10)},
                   DeviceTrust(Trust::trusted, {})};
  DeviceState disks_{{.name = "disks", .level = 2, .status = StatusMeaning::reservation, .timeout = seconds(10)},
                     DeviceTrust(Trust::trusted, {})};
  DeviceStates devices_{&bmc_, &disks_};
  FenceOutputs out_;
  PowerRestore restore_{devices_, out_};
  RoundContext round_{.devices = devices_, .out = out_, .restore = restore_, .partner = "a", .turns = {}};
  std::optional<DeviceAttempt> attempt_;
};

TEST_F(BmcBeforeDisks, ARetryWithAnotherCipherDoesNotDelayTheDisks) {
  bmc_.on_settings_changed();
  bmc_.begin_reading(kStart + seconds(10), {});
  attempt_->tick(kStart + seconds(10));
  ASSERT_TRUE(attempt_->answer());
  EXPECT_EQ(attempt_->answer()->result, FenceResult::failed);

  attempt_.emplace(kStart + seconds(11), round_, 0);
  ASSERT_TRUE(attempt_->answer());
  EXPECT_EQ(attempt_->answer()->result, FenceResult::failed);
  EXPECT_FALSE(produced<RunCall>());
}

TEST_F(BmcBeforeDisks, TheOtherCipherIsTriedInTheSameRoundIfTheDisksProveNothing) {
  round_.spares_disks = true;
  attempt_.emplace(kStart + seconds(5), round_, 0);
  out_.clear();
  bmc_.on_settings_changed();
  attempt_->on_call_done(kStart + seconds(15), {});
  EXPECT_FALSE(attempt_->answer());
  EXPECT_TRUE(produced<RunCall>());

  bmc_.take_reading(kStart + seconds(25), PowerState::unknown, {}, "timed out");
  attempt_->on_call_done(kStart + seconds(25), {});
  ASSERT_TRUE(attempt_->answer());
  EXPECT_EQ(attempt_->answer()->result, FenceResult::failed);
}

TEST_F(BmcBeforeDisks, ALateAnswerServesAsTheFirstStatus) {
  bmc_.take_reading(kStart + seconds(9), PowerState::on, {}, {});
  attempt_->tick(kStart + seconds(9));
  EXPECT_FALSE(attempt_->answer());
  EXPECT_FALSE(produced<RunCall>());
  EXPECT_TRUE(produced<AboutToSwitch>());
}

}  // namespace
}  // namespace hapair::agent
