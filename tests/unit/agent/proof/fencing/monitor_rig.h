// A monitor and a fencer with real processes as devices.
#pragma once

#include <gtest/gtest.h>

#include "agent/proof/fencing/fencer.h"
#include "tests/unit/agent/base/os/event_loop.h"
#include "tests/unit/agent/temp_folder.h"

namespace hapair::agent {

class MonitorRig : public testing::Test {
 protected:
  // The agent runs `script`, with its input in $INPUT and the action in $ACTION. It gets a level of its own.
  FenceDeviceConfig& add_agent(const std::string& name, const std::string& script) {
    return config_.devices.emplace_back(FenceDeviceConfig{
        .name = name,
        .program = folder_.write_script(name, "INPUT=$(cat); ACTION=$(sed -n s/^action=//p <<<\"$INPUT\"); CALLS=" +
                                                  (folder_ / "calls") + "\n" + script),
        .options = {{"ip", "10.0.0.9"}, {"plug", "beta"}},
        .timeout = std::chrono::seconds(20),
        .level = static_cast<int>(config_.devices.size()) + 1});
  }
  std::string calls() { return test::content_of(folder_ / "calls"); }

  test::TempFolder folder_;
  test::EventLoop loop_;
  SystemClock clock_;
  SystemProcessRunner runner_{loop_.get(), clock_};
  FencingConfig config_;
  Presence partner_;
  std::vector<Event> events_;
  std::vector<DeviceHealth> reported_;
  TrustStore store_{loop_.get(), folder_ / "", *NodeName::parse("beta"),
                    [](const std::string& text) { ADD_FAILURE() << text; }};
  FenceMonitor monitor_{
      loop_.get(),
      runner_,
      clock_,
      store_,
      std::chrono::milliseconds(1),
      {.refresh = [] {},
       .partner = [this] { return partner_; },
       .step = [this](const Event& event) { events_.push_back(event); },
       .health_changed = [this](const FenceDevice& device) { reported_.push_back(device.health()); }}};
};

}  // namespace hapair::agent
