#include "agent/core/devices/device_state.h"

#include <algorithm>
#include <chrono>

namespace hapair::agent {
namespace {

// An "off" reading later than this after a power-off command is not attributed to that command.
constexpr Duration kLongestPowerOff = std::chrono::seconds(60);
// A reading after a longer gap says little about when the power dropped.
constexpr Duration kLongestGap = std::chrono::seconds(3);
constexpr Duration kUnanswered = std::chrono::seconds(2);
// Longer than the pause between two queries during a silence, plus kUnanswered.
constexpr Duration kRecentFailure = std::chrono::seconds(5);

}  // namespace

// A round ends the query in flight, both when it takes the device and when it is cancelled.
void DeviceState::set_reserved(bool reserved) {
  if (std::exchange(reserved_, reserved) != reserved) querying_ = false;
}

// Before the first query has ended, nothing says how slow the device is.
Duration DeviceState::patience() const { return reading_ ? std::max(kUnanswered, 2 * recent_query_) : plan_.timeout; }

bool DeviceState::query_is_late(Instant now) const { return querying_ && now - next_.began >= kUnanswered; }

bool DeviceState::unresponsive(Instant now) const {
  return tries_other_settings_ || (querying_ && now - next_.began >= patience()) ||
         (reading_ && reading_->state == PowerState::unknown && now - reading_->ended < kRecentFailure);
}

void DeviceState::begin_reading(Instant now, const Presence& partner) {
  querying_ = true;
  next_ = {.began = now, .ended = {}, .partner_alive = partner.alive};
  trust_.begin_query(now, partner);
}

bool DeviceState::take_reading(Instant now, PowerState state, const Presence& partner, std::string failure) {
  querying_ = tries_other_settings_ = false;
  const bool recovered = reading_ && reading_->state == PowerState::unknown && state == PowerState::on;
  reading_ = {.began = next_.began,
              .ended = now,
              .state = state,
              .partner_alive = next_.partner_alive && partner.alive,
              .failure = std::move(failure)};
  if (state != PowerState::unknown) {
    const Duration took = std::min(now - next_.began, plan_.timeout);
    plan_.slowest_query = std::max(plan_.slowest_query, took);
    recent_query_ = std::max(recent_query_ / 2, took);
  }
  if (!needs_trust(plan_.status)) return recovered;
  trust_.on_reading(now, state, partner);
  const Instant watched_since = std::max(std::exchange(last_contact_, now), partner.alive ? Instant() : partner.since);
  if (state == PowerState::off && off_sent_at_) {
    const Duration took = now - *off_sent_at_;
    off_sent_at_.reset();
    if (took <= kLongestPowerOff && next_.began - watched_since <= kLongestGap)
      plan_.measured_off = std::max(plan_.measured_off.value_or(took), took);
  }
  return recovered;
}

// If the power-off is repeated, measure from the first command, which may be the one that takes effect.
void DeviceState::on_off_sent(Instant now) {
  if (!off_sent_at_ || now - *off_sent_at_ > kLongestPowerOff) off_sent_at_ = now;
  last_contact_ = last_off_sent_at_ = now;
}

bool DeviceState::just_switched_off(Instant now) const {
  return trust_.switched_off() && now - last_off_sent_at_ <= kLongestPowerOff;
}

std::string DeviceState::refusal() const {
  if (plan_.status == StatusMeaning::unusable) return plan_.unusable_because;
  if (shared_) {
    return "the partner's configuration names the same BMC or outlet, so one node would power itself off. It is not "
           "used; give each node its partner's address or outlet";
  }
  if (target_ == DeviceTarget::this_node)
    return "it is this node's own BMC, so it is not used; give each node its partner's address";
  if (target_ == DeviceTarget::stranger) {
    return "it reports another system GUID than the partner's own BMC, so it is not used; correct its address, which "
           "\"ipmitool lan print\" shows on the partner";
  }
  if (untrusted()) {
    return "it read \"off\" while the partner was alive, and is not used until it reads \"on\"; check its address and "
           "outlet";
  }
  return unconfirmed()
             ? "it is not used until a test shows that it controls the partner; run hapair drill run acceptance"
             : "";
}

void review_trust(const DeviceStates& devices, Instant now, const Presence& partner) {
  for (DeviceState* device : devices) {
    const auto feeds_partner = [device](const DeviceState* other) {
      return other != device && other->plan().level == device->plan().level && needs_trust(other->plan().status) &&
             other->trust().trust() == Trust::trusted && !other->trust().off_beside_others() &&
             !(other->reading() && other->reading()->state == PowerState::off);
    };
    device->trust().review(now, partner, std::ranges::any_of(devices, feeds_partner));
  }
}

const DeviceState* proof_of_power_off(const DeviceStates& devices, Instant asked) {
  const auto proves = [asked](const DeviceState& device) {
    const auto& reading = device.reading();
    return device.plan().status == StatusMeaning::power && !device.reserved() && !device.misdirected() &&
           !device.unconfirmed() && reading && reading->began >= asked && reading->state == PowerState::off &&
           device.trust().off_is_proof();
  };
  bool level_is_off = true;
  for (std::size_t i = 0; i < devices.size(); ++i) {
    level_is_off &= proves(*devices[i]);
    if (i + 1 < devices.size() && devices[i + 1]->plan().level == devices[i]->plan().level) continue;
    if (std::exchange(level_is_off, true)) return devices[i];
  }
  return nullptr;
}

SplitTimes split_times(const DeviceStates& devices) {
  std::vector<DevicePlan> plans;
  plans.reserve(devices.size());
  for (const DeviceState* device : devices) plans.push_back(device->plan());
  return split_times(plans);
}

}  // namespace hapair::agent
