#include "agent/proof/fencing/fence_monitor.h"

#include <algorithm>
#include <utility>

namespace hapair::agent {
namespace {

constexpr Duration kHealthyInterval = std::chrono::seconds(60);
constexpr Duration kUnhealthyInterval = std::chrono::seconds(15);
constexpr Duration kVerifyInterval = std::chrono::milliseconds(200);
constexpr Duration kDrillPowerOff = std::chrono::seconds(60);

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
  states_.clear();
  for (const FenceDeviceConfig& config : devices) {
    type_of(config).prepare(config);
    const TrustEntry stored = store_->get(config);
    devices_.push_back({.device = std::make_unique<FenceDevice>(context_, config, stored.trust)});
    DeviceState& state = *states_.emplace_back(&devices_.back().device->state());
    state.set_shared(stored.shared != 0);
    if (stored.off_10ms != 0) state.plan().measured_off = stored.off_10ms * kStoredOffUnit;
  }
  wake();
}

void FenceMonitor::compare_targets(const FenceTargets& partner) {
  for (const Entry& entry : devices_) {
    const std::uint32_t digest = target_digest(entry.device->config());
    const bool shared = digest != 0 && std::ranges::count(partner, digest) > 0;
    if (shared == entry.device->state().shared()) continue;
    entry.device->state().set_shared(shared);
    wake();
  }
}

void FenceMonitor::expect_power_off() {
  std::optional<int> level;
  for (Entry& entry : devices_) {
    DeviceState& state = entry.device->state();
    if (ends_node(state.plan().status) && level.value_or(state.plan().level) == state.plan().level) {
      level = state.plan().level;
      state.on_off_sent(context_.clock->now());
      entry.off_expected_until = context_.clock->now() + kDrillPowerOff;
    }
  }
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
  return device(index).busy() || (device(index).state().trust().review_at() && hooks_.partner().alive);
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
  if (!entry.tested_at || !has_status(device.contract().status) || device.busy() || device.state().reserved())
    return std::nullopt;
  const auto& reading = device.reading();
  if (!reading) return *entry.tested_at + kVerifyInterval;
  // If the partner has no pool, no takeover asks for its power.
  if (!partner.alive && reading->ended < entry.off_expected_until) return reading->ended + kVerifyInterval;
  const bool healthy = device.health() == DeviceHealth::ok || (device.health() == DeviceHealth::unconfirmed &&
                                                               device.state().trust().trust() == Trust::trusted);
  // Query again soon if the partner is alive now but was not at the last query, which thus could not verify the device.
  // An "off" from before the current verdict proves nothing either.
  const bool off = reading->state == PowerState::off;
  const bool outdated =
      partner.alive ? !reading->partner_alive && (!healthy || off) : off && reading->began < partner.since;
  return reading->ended + (outdated ? kVerifyInterval : healthy ? kHealthyInterval : kUnhealthyInterval);
}

void FenceMonitor::turn() {
  hooks_.refresh();
  const Instant now = context_.clock->now();
  const Presence partner = hooks_.partner();
  Instant next = now + kHealthyInterval;
  review_trust(states_, now, partner);
  for (Entry& entry : devices_) {
    FenceDevice& device = *entry.device;
    if (needs_trust(device.contract().status)) store_->set(device.config(), device.state());
    report_health(entry);
    if (device.reading() && device.reading()->state == PowerState::off) entry.off_expected_until = {};
    if (const auto due = due_at(entry, partner); due && now >= *due) {
      if (device.contract().status == StatusMeaning::message) device.inspect();  // msgwait may have changed
      device.query();
    } else if (due) {
      next = std::min(next, *due);
    }
    if (partner.alive) next = std::min(next, device.state().trust().review_at().value_or(next));
  }
  call_again_at(timer_, next);
  announce_turn(partner);
  if (power_asked_) answer_power(now);
}

// Both nodes must use the same turn length, so it changes only while the partner can read this node's status.
void FenceMonitor::announce_turn(const Presence& partner) {
  const Duration acting = split_times(states_).acting;
  if (announced_turn_ == acting || (announced_turn_ && !reads_status(partner))) return;
  announced_turn_ = acting;
  hooks_.step(FenceTurnMeasured{acting});
}

// Logs a problem when it appears, changes or ends.
void FenceMonitor::report_health(Entry& entry) const {
  const DeviceHealth health = entry.device->health();
  if (health == DeviceHealth::unknown) return;
  std::optional<DeviceHealth> problem;
  if (needs_repair(health) || !entry.device->findings().empty() || entry.device->state().trust().off_beside_others())
    problem = health;
  if (std::exchange(entry.reported, problem) != problem) hooks_.health_changed(*entry.device);
}

// Answers as soon as one level reads "off", so that an unreachable device of another level causes no delay.
void FenceMonitor::answer_power(Instant now) {
  const DeviceState* const proof = proof_of_power_off(states_, *power_asked_);
  const auto pending = [this](const Entry& entry) {
    const FenceDevice& device = *entry.device;
    const bool fresh = device.reading() && device.reading()->began >= *power_asked_;
    return device.contract().status == StatusMeaning::power && !fresh && device.busy();
  };
  if (proof == nullptr && std::ranges::any_of(devices_, pending)) return;
  PowerQueried answer;
  if (proof != nullptr) {
    proven_level_ = proof->plan().level;
    answer = {.off = true, .device = proof->plan().name};
  }
  answer.took = now - *std::exchange(power_asked_, std::nullopt);
  hooks_.step(answer);
}

}  // namespace hapair::agent
