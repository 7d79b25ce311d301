#include "agent/core/devices/power_restore.h"

#include <algorithm>

namespace hapair::agent {
namespace {

// A BMC may refuse commands for some seconds after a power-off. The limit exists because a reload waits for at_rest().
constexpr int kPowerOnAttempts = 4;

}  // namespace

// An outlet that was already off while the partner ran is left off, because it may be under repair.
void PowerRestore::note_switched_off(std::size_t device) {
  const DeviceState& state = *devices_[device];
  if (state.plan().reboots && !state.trust().off_beside_others()) add(device);
}

void PowerRestore::note_found_off(Instant now, std::size_t device) {
  const DeviceState& state = *devices_[device];
  if (!state.plan().stays_off_if_found_off || state.just_switched_off(now)) note_switched_off(device);
}

void PowerRestore::add(std::size_t device) {
  if (std::ranges::count(off_, device) == 0) off_.push_back(device);
  failures_[device] = 0;
}

void PowerRestore::resume(const std::vector<std::string>& names) {
  for (std::size_t i = 0; i < devices_.size(); ++i) {
    if (std::ranges::count(names, devices_[i]->plan().name) > 0) add(i);
  }
}

std::vector<std::string> PowerRestore::pending() const {
  std::vector<std::string> names;
  names.reserve(off_.size());
  for (const std::size_t device : off_) names.push_back(devices_[device]->plan().name);
  return names;
}

void PowerRestore::on_confirmed() {
  incomplete_.clear();
  std::erase_if(off_, [this](std::size_t device) { return !devices_[device]->plan().reboots; });
}

bool PowerRestore::undo_incomplete_levels() {
  if (incomplete_.empty()) return false;
  for (std::size_t i = 0; i < devices_.size(); ++i) {
    if (incomplete_.contains(devices_[i]->plan().name)) add(i);
  }
  incomplete_.clear();
  return true;
}

void PowerRestore::begin_at(Instant when) {
  if (!off_.empty() && !calling_) due_ = when;
}

void PowerRestore::tick(Instant now) {
  if (!due_ || now < *due_) return;
  due_.reset();
  call_next();
}

void PowerRestore::call_next() {
  calling_ = !off_.empty();
  if (calling_) out_.emplace_back(RunCall{off_.front(), DeviceAction::on, devices_[off_.front()]->plan().timeout});
}

void PowerRestore::on_call_done(const CallResult& result, bool go_on, Instant retry_at) {
  const std::size_t device = off_.front();
  off_.erase(off_.begin());
  calling_ = false;
  if (result.exit_code != 0 && ++failures_[device] < kPowerOnAttempts) {
    off_.push_back(device);
  } else {
    out_.emplace_back(FenceStep{.kind = result.exit_code == 0 ? FenceStep::Kind::on_again : FenceStep::Kind::left_off,
                                .device = devices_[device]->plan().name,
                                .reason = result.objection});
  }
  if (!go_on || off_.empty()) return;
  if (failures_[off_.front()] == 0) return call_next();
  due_ = retry_at;
}

}  // namespace hapair::agent
