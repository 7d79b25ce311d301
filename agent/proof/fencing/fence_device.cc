#include "agent/proof/fencing/fence_device.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/types/type_name.h"
#include "ccm/base/join.h"

namespace hapair::agent {

std::string_view text_of(DeviceHealth health) {
  switch (health) {
    case DeviceHealth::ok:
      return "ok";
    case DeviceHealth::unmonitored:
      return "unmonitored";
    case DeviceHealth::unverified:
      return "unverified";
    case DeviceHealth::unconfirmed:
      return "unconfirmed";
    case DeviceHealth::untrusted:
      return "untrusted";
    case DeviceHealth::failed:
      return "failed";
    case DeviceHealth::misconfigured:
      return "misconfigured";
    case DeviceHealth::unusable:
      return "unusable";
    case DeviceHealth::unknown:
      break;
  }
  return "unknown";
}

FenceDevice::FenceDevice(Context context, const FenceDeviceConfig& config, Trust stored)
    : context_(std::move(context)),
      config_(config),
      contract_(contract_of(config, "")),
      state_(plan_of(config), DeviceTrust(stored, context_.settle)),
      inspected_(!type_of(config).traits(config).has_metadata) {
  update_plan();
}

void FenceDevice::update_plan() {
  DevicePlan& plan = state_.plan();
  plan.status = contract_.status;
  // "cycle" is the default, and opening a port again would give a running partner its disks back.
  if (plan.status == StatusMeaning::access && plan.stays_off_if_found_off) plan.reboots = false;
  plan.timeout = config_.timeout;
  plan.unusable_because.clear();
  for (const FenceFinding& finding : contract_.findings) append_item(plan.unusable_because, finding.text, " | ");
}

void FenceDevice::run(ProcessSpec spec, std::function<void(const ProcessResult&)> next) {
  running_ = context_.runner->run(std::move(spec), [this, next = std::move(next)](const ProcessResult& result) {
    const auto ended = std::move(running_);  // keeps this callback alive until it returns
    next(result);
    if (query_wanted_) query();
  });
}

void FenceDevice::inspect() {
  if (running_ || state_.reserved() || !type_of(config_).traits(config_).has_metadata) return;
  run(fence_call(config_, "metadata"), [this](const ProcessResult& result) {
    if (!inspected_ || !result.out.empty()) contract_ = contract_of(config_, result.out);
    inspected_ = true;
    update_plan();
    if (contract_.status == StatusMeaning::message) return read_msgwait();
    if (!has_status(contract_.status)) context_.on_reading(false);
  });
}

void FenceDevice::read_msgwait() {
  run(sbd_dump_call(config_), [this](const ProcessResult& result) {
    const auto msgwait = msgwait_in(result.out);
    if (!msgwait) return;
    if (auto finding = fit_to_msgwait(config_, *msgwait)) short_timeout_ = std::move(finding);
    update_plan();
  });
}

void FenceDevice::query() {
  query_wanted_ = has_status(contract_.status) && !state_.reserved();
  if (!query_wanted_ || running_) return;
  if (!inspected_) return inspect();
  query_wanted_ = false;
  begin_reading();
  run(call("status"), [this](const ProcessResult& result) { take_reading(result); });
}

void FenceDevice::end_query() {
  query_wanted_ = false;
  running_.reset();
}

ProcessSpec FenceDevice::call(std::string_view action) const {
  return fence_call(uses_fallback_ ? type_of(config_).fallback(config_).value_or(config_) : config_, action);
}

void FenceDevice::begin_reading() { state_.begin_reading(context_.clock->now(), context_.partner()); }

void FenceDevice::take_reading(const ProcessResult& status) {
  const PowerState state = power_state_of(config_, status);
  answered_ |= state != PowerState::unknown;
  if (!answered_) {
    const bool timed_out = status.end == ProcessResult::End::timed_out;
    uses_fallback_ = !uses_fallback_ && timed_out && type_of(config_).fallback(config_);
    query_wanted_ |= uses_fallback_;
    if (uses_fallback_) return state_.on_settings_changed();
  }
  context_.on_reading(state_.take_reading(context_.clock->now(), state, context_.partner(),
                                          state == PowerState::unknown ? failure_of(config_, status) : ""));
}

std::vector<FenceFinding> FenceDevice::findings() const {
  std::vector<FenceFinding> all = contract_.findings;
  if (short_timeout_) all.push_back(*short_timeout_);
  for (const std::string& helper : contract_.helpers) {
    const std::string why = why_not_runnable(helper);
    if (why.empty()) continue;
    all.push_back({.error = true,
                   .key = type_of(config_).traits(config_).has_metadata ? "agent" : "type",
                   .text = fmt::format("{} {}; install {}", helper, why, helper.substr(helper.rfind('/') + 1))});
  }
  return all;
}

DeviceHealth FenceDevice::health() const {
  if (contract_.status == StatusMeaning::none) return DeviceHealth::unmonitored;
  if (contract_.status == StatusMeaning::unusable) return DeviceHealth::unusable;
  if (std::ranges::any_of(findings(), &FenceFinding::error) || state_.misdirected()) return DeviceHealth::misconfigured;
  if (state_.untrusted()) return DeviceHealth::untrusted;
  const auto& last = reading();
  if (!last) return DeviceHealth::unknown;
  if (last->state == PowerState::unknown) return DeviceHealth::failed;
  if (state_.unconfirmed()) return DeviceHealth::unconfirmed;
  return needs_trust(contract_.status) && state_.trust().trust() == Trust::unverified ? DeviceHealth::unverified
                                                                                      : DeviceHealth::ok;
}

std::string FenceDevice::problem() const {
  std::string text;
  const auto add = [&text](const std::string& sentence) { append_item(text, sentence, " | "); };
  for (const FenceFinding& finding : findings()) add(finding.text);
  if (contract_.status != StatusMeaning::unusable && !state_.refusal().empty()) add(state_.refusal());
  if (state_.trust().off_beside_others()) add("it reads \"off\", and the partner runs on another power supply");
  if (const auto& last = reading(); last && last->state == PowerState::unknown)
    add(with_usual_causes(config_, "the status query failed: " + last->failure));
  if (health() == DeviceHealth::unverified) {
    add("it has not yet read \"on\" for a live partner, so \"already off\" is no proof");
  }
  return text;
}

}  // namespace hapair::agent
