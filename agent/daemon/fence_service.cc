#include "agent/daemon/fence_service.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <utility>

#include "agent/config/fence_config.h"
#include "agent/config/limits.h"
#include "agent/proof/fencing/boot_record.h"
#include "agent/proof/fencing/device_status.h"

namespace hapair::agent {

FenceService::FenceService(sd_event* loop, const Clock& clock, ProcessRunner& runner, const AgentConfig& config,
                           PartnerLink& link, Outputs outputs)
    : clock_(&clock),
      config_(&config),
      link_(&link),
      outputs_(std::move(outputs)),
      store_(loop, config.state_dir, config.pair.partner,
             [this](const std::string& text) { log(Severity::warning, "fence-trust-file", text); }),
      power_on_(config.pair.run_dir),
      monitor_(loop, runner, clock, store_, beats_end(config),
               {.refresh = [this] { link_->look(); },
                .partner = [this] { return presence(); },
                .step = outputs_.step,
                .health_changed = [this](const FenceDevice& device) { log_health(device); }}),
      fencer_(runner, loop, clock, config.fencing, link, monitor_, outputs_.sync_events),
      bmcs_(runner, monitor_, store_),
      tests_(monitor_, store_) {
  reconfigure();
  fencer_.resume_power_on(power_on_, [this](const FenceStep& step) { log_step(step); });
}

void FenceService::save_memory(const BootId& boot, const BootMemory& memory) const {
  if (const auto saved = BootRecord(config_->pair.run_dir, boot).save(memory); !saved)
    log(Severity::warning, "turns-not-kept", "do not restart hapaird while the partner is away: " + saved.error());
}

BootMemory FenceService::load_memory(const BootId& boot) const {
  const auto loaded = BootRecord(config_->pair.run_dir, boot).load();
  if (!loaded) log(Severity::warning, "turns-not-kept", "what was known about the partner is lost: " + loaded.error());
  return loaded.value_or(BootMemory{});
}

void FenceService::restore_power() {
  fencer_.restore(monitor_.proven_level(), [this](const FenceStep& step) { log_step(step); });
}

void FenceService::start_round(StartFence how) {
  fencer_.fence(
      config_->pair.partner, [this](const FenceStep& step) { log_step(step); },
      [this](const FenceReport& report) {
        link_->look();  // the engine compares the report with the latest heartbeats
        outputs_.step(FenceDone{report});
        partner_changed();
      },
      how);
}

void FenceService::partner_changed() {
  monitor_.wake();
  if (presence().alive) fencer_.undo_incomplete_levels();
}

void FenceService::log_step(const FenceStep& step) const {
  if (step.kind == FenceStep::Kind::left_off) return log(Severity::warning, "left-off", sentence_of(step));
  outputs_.step(FenceProgress{sentence_of(step)});
}

CommandReply FenceService::test(const std::string& device) {
  bmcs_.hurry();
  if (monitor_.test(device)) return {.accepted = true, .text = "the test has started"};
  return {.accepted = false, .text = no_such_device(config_->fencing, device)};
}

void FenceService::check_targets(const std::optional<PartnerView>& partner, const control::v1::NodeReport& report) {
  const bool alive = presence().alive;
  const bool answers = partner && heartbeat::answers(link_->watch().assessment().verdict);
  if (answers && tests_.on_partner(partner->tests_devices, static_cast<std::uint16_t>(report.machine()))) {
    log(Severity::warning, "fence-device-tested",
        config_->pair.partner.text() + " is another machine now, so its power devices count as untested");
    bmcs_.hurry();
  }
  awaits_identity_ = answers && partner->tests_devices && report.machine() == 0;
  bmcs_.poll(clock_->now(), alive ? report.bmc_guid() : "");
}

void FenceService::describe_machine(control::v1::NodeReport& report) const {
  report.set_bmc_guid(bmcs_.own_guid());
  if (!bmcs_.reading_own_guid()) report.set_machine(machine_);
}

CommandReply FenceService::record_test(const DeviceTestResult& result, const std::string& by) {
  const auto recorded = record_device_test(store_, config_->fencing.devices, result);
  if (!recorded) return {.accepted = false, .text = recorded.error()};
  tests_.apply();
  log(Severity::notice, "fence-device-tested", fmt::format("{}; recorded by {}", *recorded, by));
  if (result.passed) outputs_.step(FenceDeviceBack{});
  return {.accepted = true, .text = *recorded};
}

Presence FenceService::presence() const { return presence_of(link_->watch().assessment(), link_->watch().sighting()); }

void FenceService::log(Severity severity, std::string kind, std::string text, ParameterList fields) const {
  outputs_.log({clock_->now(), severity, std::move(kind), {}, 0, std::move(text), std::move(fields)});
}

void FenceService::log_health(const FenceDevice& device) const {
  const std::string problem = device.problem();
  const std::string health(text_of(device.health()));
  log(needs_repair(device.health()) ? Severity::error
      : problem.empty()             ? Severity::notice
                                    : Severity::warning,
      "fence-device-health",
      fmt::format("fence device {}: {}{}{}", device.config().name, health, problem.empty() ? "" : ": ", problem),
      {{"device", device.config().name}, {"health", health}});
}

bool FenceService::partner_stays_off() const {
  return at_rest() &&
         proof_of_power_off(monitor_.states(), std::max(presence().since, fencer_.switched_on_at())) != nullptr;
}

// A level can fence only if all of its devices work. A poison device does not count, because it needs a live partner.
std::uint16_t FenceService::faults() const {
  std::uint16_t faults = 0;
  std::map<int, bool> level_broken;
  for (std::size_t i = 0; i < monitor_.size(); ++i) {
    const FenceDevice& device = monitor_.device(i);
    if (needs_repair(device.health())) faults |= NodeFaults::kFenceDevice;
    const bool unconfirmed = device.state().unconfirmed();
    if (device.health() == DeviceHealth::unconfirmed) faults |= NodeFaults::kUnconfirmedDevice;
    if (device.health() == DeviceHealth::unknown || bmcs_.unchecked(i) || (unconfirmed && awaits_identity_))
      faults |= NodeFaults::kUnchecked;
    level_broken[device.config().level] |=
        needs_repair(device.health()) || device.health() == DeviceHealth::unconfirmed || is_poison(device.config());
  }
  if (std::ranges::all_of(level_broken, [](const auto& level) { return level.second; }))
    faults |= NodeFaults::kCannotFence;
  return faults;
}

void FenceService::describe(control::v1::StatusReply& reply) const {
  for (std::size_t i = 0; i < monitor_.size(); ++i) {
    control::v1::FenceDeviceStatus& device = *reply.add_fence_health();
    device = status_of(monitor_.device(i), monitor_.testing(i) || bmcs_.pending(i));
    const DevicePlan& plan = monitor_.states()[i]->plan();
    device.set_untested(plan.status == StatusMeaning::power && !plan.measured_off);
    device.set_identified(monitor_.states()[i]->target() == DeviceTarget::partner);
  }
  if (partner_stays_off()) reply.mutable_partner_status()->set_known_down(true);
}

}  // namespace hapair::agent
