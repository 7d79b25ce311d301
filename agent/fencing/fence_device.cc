#include "agent/fencing/fence_device.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/config/resource_config.h"

namespace hapair::agent {

std::string_view text_of(DeviceHealth health) {
  switch (health) {
    case DeviceHealth::ok:
      return "ok";
    case DeviceHealth::unmonitored:
      return "unmonitored";
    case DeviceHealth::unverified:
      return "unverified";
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
      trust_(stored, context_.settle),
      inspected_(config.kind != FenceKind::agent) {}

void FenceDevice::run(ProcessSpec spec, std::function<void(const ProcessResult&)> next) {
  running_ = context_.runner->run(std::move(spec), [this, next = std::move(next)](const ProcessResult& result) {
    const auto ended = std::move(running_);  // owns this callback
    next(result);
    if (query_wanted_) query();
  });
}

void FenceDevice::inspect() {
  if (running_ || reserved_ || config_.kind != FenceKind::agent) return;
  run(fence_call(config_, "metadata"), [this](const ProcessResult& result) {
    if (!inspected_ || !result.out.empty()) contract_ = contract_of(config_, result.out);
    inspected_ = true;
    if (contract_.status == StatusMeaning::message) return read_msgwait();
    if (!has_status()) context_.on_reading(false);
  });
}

void FenceDevice::read_msgwait() {
  run(sbd_dump_call(config_), [this](const ProcessResult& result) {
    const auto msgwait = msgwait_in(result.out);
    if (!msgwait) return;
    if (auto finding = fit_to_msgwait(config_, *msgwait)) short_timeout_ = std::move(finding);
  });
}

void FenceDevice::query() {
  query_wanted_ = has_status() && !reserved_;
  if (!query_wanted_ || running_) return;
  if (!inspected_) return inspect();
  query_wanted_ = false;
  begin_reading();
  run(fence_call(config_, "status"), [this](const ProcessResult& result) { take_reading(result); });
}

void FenceDevice::reserve() {
  reserved_ = true;
  query_wanted_ = false;
  running_.reset();
}

void FenceDevice::begin_reading() {
  const Presence partner = context_.partner();
  next_ = {.began = context_.clock->now(), .ended = {}, .partner_alive = partner.alive};
  trust_.begin_query(next_.began, partner);
}

PowerState FenceDevice::take_reading(const ProcessResult& status) {
  const Presence partner = context_.partner();
  const PowerState state = power_state_of(config_, status);
  const bool recovered = reading_ && reading_->state == PowerState::unknown && state == PowerState::on;
  reading_ = {.began = next_.began,
              .ended = context_.clock->now(),
              .state = state,
              .partner_alive = next_.partner_alive && partner.alive,
              .failure = state == PowerState::unknown ? failure_of(config_, status) : ""};
  if (needs_trust()) trust_.on_reading(reading_->ended, state, partner);
  context_.on_reading(recovered);
  return state;
}

bool FenceDevice::has_status() const {
  return contract_.status != StatusMeaning::none && contract_.status != StatusMeaning::unusable;
}

bool FenceDevice::needs_trust() const {
  return contract_.status == StatusMeaning::power || contract_.status == StatusMeaning::access;
}

std::vector<FenceFinding> FenceDevice::findings() const {
  std::vector<FenceFinding> all = contract_.findings;
  if (short_timeout_) all.push_back(*short_timeout_);
  for (const std::string& helper : contract_.helpers) {
    const std::string why = why_not_runnable(helper);
    if (why.empty()) continue;
    all.push_back({.error = true,
                   .key = config_.kind == FenceKind::agent ? "agent" : "type",
                   .text = fmt::format("{} {}; install {}", helper, why, helper.substr(helper.rfind('/') + 1))});
  }
  return all;
}

DeviceHealth FenceDevice::health() const {
  if (contract_.status == StatusMeaning::none) return DeviceHealth::unmonitored;
  if (contract_.status == StatusMeaning::unusable) return DeviceHealth::unusable;
  if (std::ranges::any_of(findings(), &FenceFinding::error)) return DeviceHealth::misconfigured;
  if (needs_trust() && trust_.trust() == Trust::untrusted) return DeviceHealth::untrusted;
  if (!reading_) return DeviceHealth::unknown;
  if (reading_->state == PowerState::unknown) return DeviceHealth::failed;
  return needs_trust() && trust_.trust() == Trust::unverified ? DeviceHealth::unverified : DeviceHealth::ok;
}

std::string FenceDevice::problem() const {
  std::string text;
  const auto add = [&text](const std::string& sentence) { text += (text.empty() ? "" : " | ") + sentence; };
  for (const FenceFinding& finding : findings()) add(finding.text);
  if (needs_trust() && trust_.trust() == Trust::untrusted) {
    add("it read \"off\" while the partner was alive, and is not used until it reads \"on\"; check its address and "
        "outlet");
  }
  if (reading_ && reading_->state == PowerState::unknown) add("the status query failed: " + reading_->failure);
  if (health() == DeviceHealth::unverified) {
    add("it has not yet read \"on\" for a live partner, so \"already off\" is no proof");
  }
  return text;
}

}  // namespace hapair::agent
