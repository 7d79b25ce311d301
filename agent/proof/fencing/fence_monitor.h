// Queries all fence devices: at start, after a reload, periodically, on request, and while the partner is silent.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/base/os/event_source.h"
#include "agent/core/model/engine_events.h"
#include "agent/proof/fencing/fence_device.h"
#include "agent/proof/fencing/trust_store.h"

namespace hapair::agent {

class FenceMonitor {
 public:
  struct Hooks {
    std::function<void()> refresh;  // processes pending heartbeats
    std::function<Presence()> partner;
    std::function<void(const Event&)> step;  // PowerQueried, FenceDeviceBack and FenceTurnMeasured
    std::function<void(const FenceDevice&)> health_changed;
  };

  // `loop`, `runner`, `clock` and `store` outlive this. `settle`: see DeviceTrust.
  FenceMonitor(sd_event* loop, ProcessRunner& runner, const Clock& clock, TrustStore& store, Duration settle,
               Hooks hooks);

  // Replaces the devices. Must not be called while a fence round uses one.
  void configure(const std::vector<FenceDeviceConfig>& devices);
  // Tests the named device, or all if the name is empty, and from then on periodically. False: there is no such device.
  bool test(std::string_view name = {});
  // Queries the partner's power. The answer is one PowerQueried, from the loop, based on queries begun after this call.
  void query_power();
  // Marks a device as unusable if the partner names the same target for fencing this node.
  void compare_targets(const FenceTargets& partner);
  // Call before a drill switches the first level of power devices off, so that the time to power off is measured.
  void expect_power_off();
  // The partner's presence changed, or a fence round took or released a device.
  void wake();
  void refresh_partner() const { hooks_.refresh(); }

  [[nodiscard]] const DeviceStates& states() const { return states_; }
  [[nodiscard]] std::size_t size() const { return devices_.size(); }
  [[nodiscard]] FenceDevice& device(std::size_t index) const { return *devices_[index].device; }
  // A query or its comparison with the heartbeats is still pending.
  [[nodiscard]] bool testing(std::size_t index) const;
  // The level that read "off" in the last successful query_power().
  [[nodiscard]] int proven_level() const { return proven_level_; }

 private:
  struct Entry {
    std::unique_ptr<FenceDevice> device;
    std::optional<Instant> tested_at{};
    std::optional<DeviceHealth> reported{};  // the problem that was last logged
    Instant off_expected_until{};            // a drill has switched it off, and it has not read "off" yet
  };
  void turn();
  [[nodiscard]] static std::optional<Instant> due_at(const Entry& entry, const Presence& partner);
  void report_health(Entry& entry) const;
  void answer_power(Instant now);
  void announce_turn(const Presence& partner);

  sd_event* loop_;
  TrustStore* store_;
  Hooks hooks_;
  FenceDevice::Context context_;
  std::vector<Entry> devices_;
  DeviceStates states_;
  std::optional<Duration> announced_turn_;
  std::optional<Instant> power_asked_;
  int proven_level_ = 0;
  EventSource timer_;
};

}  // namespace hapair::agent
