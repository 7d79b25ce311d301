#include "agent/core/devices/device_state.h"

#include <gtest/gtest.h>

#include <chrono>

namespace hapair::agent {
namespace {

using std::chrono::seconds;

class SlowDevice : public testing::Test {
 protected:
  void answer_after(Duration time) {
    device_.begin_reading(now_, {});
    now_ += time;
    device_.take_reading(now_, PowerState::on, {}, {});
  }
  void stay_silent_for(Duration time) {
    device_.begin_reading(now_, {});
    now_ += time;
  }

  Instant now_{seconds(100)};
  DeviceState device_{{.name = "bmc", .status = StatusMeaning::power, .timeout = seconds(10)},
                      DeviceTrust(Trust::trusted, {})};
};

TEST_F(SlowDevice, ALateQueryGetsTwiceTheUsualTime) {
  answer_after(seconds(3));
  EXPECT_FALSE(device_.query_is_late(now_));
  stay_silent_for(seconds(4));
  EXPECT_FALSE(device_.unresponsive(now_));
  EXPECT_TRUE(device_.query_is_late(now_));
  EXPECT_TRUE(device_.unresponsive(now_ + seconds(2)));
}

TEST_F(SlowDevice, OneSlowAnswerIsForgotten) {
  answer_after(seconds(3));
  answer_after({});
  stay_silent_for(seconds(4));
  EXPECT_TRUE(device_.unresponsive(now_));
}

TEST_F(SlowDevice, TheFirstQueryGetsTheWholeTimeout) {
  stay_silent_for(seconds(9));
  EXPECT_FALSE(device_.unresponsive(now_));
  EXPECT_TRUE(device_.unresponsive(now_ + seconds(1)));
}

}  // namespace
}  // namespace hapair::agent
