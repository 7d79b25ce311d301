#include "agent/fencing/fence_monitor.h"

#include <algorithm>
#include <map>
#include <utility>

#include "agent/fencing/ipmitool_home.h"

namespace hapair::agent {
namespace {

constexpr Duration kHealthyInterval = std::chrono::seconds(60);
constexpr Duration kUnhealthyInterval = std::chrono::seconds(15);
constexpr Duration kVerifyInterval = std::chrono::milliseconds(200);

}  // namespace

FenceMonitor::FenceMonitor(sd_event* loop, ProcessRunner& runner, const Clock& clock, TrustStore& store,
                           Duration settle, Hooks hooks)
    : loop_(loop),
      store_(&store),
      hooks_(std::move(hooks)),
      context_{.runner = &runner,
               .clock = &clock,
               .settle = settle,
               .partner = hooks_.partner,
               .on_reading = [this](bool recovered) {
                 wake();
                 if (recovered) hooks_.step(FenceDeviceBack{});
               }} {}

void FenceMonitor::configure(const std::vector<FenceDeviceConfig>& devices) {
  devices_.clear();
  for (const FenceDeviceConfig& config : devices) {
    prepare_ipmitool_home(config);
    devices_.push_back({.device = std::make_unique<FenceDevice>(context_, config, store_->get(config))});
  }
  wake();
}

bool FenceMonitor::test(std::string_view name) {
  bool found = false;
  for (Entry& entry : devices_) {
    if (!name.empty() && entry.device->config().name != name) continue;
    found = true;
    entry.tested_at = context_.clock->now();
    entry.device->inspect();
    entry.device->query();
  }
  wake();
  return found;
}

bool FenceMonitor::testing(std::size_t index) const {
  return device(index).busy() || (device(index).trust().review_at() && hooks_.partner().alive);
}

void FenceMonitor::query_power() {
  power_asked_ = context_.clock->now();
  for (const Entry& entry : devices_) {
    if (entry.device->contract().status == StatusMeaning::power) entry.device->query();
  }
  wake();
}

void FenceMonitor::wake() {
  if (timer_) return call_again_at(timer_, context_.clock->now());
  timer_ = call_at(
      loop_, context_.clock->now(),
      [](sd_event_source*, std::uint64_t, void* self) {
        static_cast<FenceMonitor*>(self)->turn();
        return 0;
      },
      this);
}

std::optional<Instant> FenceMonitor::due_at(const Entry& entry, const Presence& partner) {
  const FenceDevice& device = *entry.device;
  if (!entry.tested_at || !device.has_status() || device.busy() || device.reserved()) return std::nullopt;
  const auto& reading = device.reading();
  if (!reading) return *entry.tested_at + kVerifyInterval;
  const bool healthy = device.health() == DeviceHealth::ok;
  // The partner has appeared since a reading that could not verify the device.
  const bool outdated = partner.alive && !reading->partner_alive && (!healthy || reading->state == PowerState::off);
  return reading->ended + (outdated ? kVerifyInterval : healthy ? kHealthyInterval : kUnhealthyInterval);
}

void FenceMonitor::turn() {
  hooks_.refresh();
  const Instant now = context_.clock->now();
  const Presence partner = hooks_.partner();
  Instant next = now + kHealthyInterval;
  for (Entry& entry : devices_) {
    FenceDevice& device = *entry.device;
    device.trust().review(now, partner);
    if (device.needs_trust()) store_->set(device.config(), device.trust().trust());
    report_health(entry);
    if (const auto due = due_at(entry, partner); due && now >= *due) {
      if (device.contract().status == StatusMeaning::message) device.inspect();  // msgwait may have changed
      device.query();
    } else if (due) {
      next = std::min(next, *due);
    }
    if (partner.alive) next = std::min(next, device.trust().review_at().value_or(next));
  }
  call_again_at(timer_, next);
  if (power_asked_) answer_power(now);
}

// Logs each problem once, and its end.
void FenceMonitor::report_health(Entry& entry) const {
  const DeviceHealth health = entry.device->health();
  if (health == DeviceHealth::unknown) return;
  std::optional<DeviceHealth> problem;
  if (needs_repair(health) || !entry.device->findings().empty()) problem = health;
  if (std::exchange(entry.reported, problem) != problem) hooks_.health_changed(*entry.device);
}

// As soon as one level proves it, so that an unreachable device of another level causes no delay.
void FenceMonitor::answer_power(Instant now) {
  std::map<int, PowerQueried> levels;
  bool pending = false;
  for (const Entry& entry : devices_) {
    FenceDevice& device = *entry.device;
    const bool power = device.contract().status == StatusMeaning::power;
    const bool fresh = device.reading() && device.reading()->began >= *power_asked_;
    pending |= power && !fresh && device.busy();
    PowerQueried& level = levels.try_emplace(device.config().level, PowerQueried{.off = true}).first->second;
    level.off &= power && fresh && !device.reserved() && device.reading()->state == PowerState::off &&
                 device.trust().off_is_proof();
    level.device = device.config().name;
  }
  const auto proven = std::ranges::find_if(levels, [](const auto& level) { return level.second.off; });
  if (proven == levels.end() && pending) return;
  PowerQueried answer;
  if (proven != levels.end()) {
    proven_level_ = proven->first;
    answer = proven->second;
  }
  answer.took = now - *std::exchange(power_asked_, std::nullopt);
  hooks_.step(answer);
}

}  // namespace hapair::agent
