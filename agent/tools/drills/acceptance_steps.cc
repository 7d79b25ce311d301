#include "agent/tools/drills/acceptance_steps.h"

#include <fmt/core.h>

#include <algorithm>
#include <thread>

#include "agent/base/os/run_to_end.h"
#include "agent/config/fence_type.h"
#include "agent/config/reservation_config.h"
#include "agent/daemon/resources/resource_call.h"
#include "agent/tools/drills/archive.h"
#include "agent/tools/drills/json_fields.h"
#include "agent/tools/drills/line_session.h"
#include "agent/tools/drills/report.h"
#include "ccm/base/join.h"

namespace hapair::drills {
namespace {

using cli::Json;
using control::v1::FenceDeviceStatus;

constexpr Duration kLinkWatch = std::chrono::seconds(3);
constexpr Duration kHealthPoll = std::chrono::seconds(2);
constexpr std::uint64_t kLeastExchanges = 5;

struct LinkCounts {
  std::uint64_t answered = 0;
  std::uint64_t lost = 0;
  std::uint64_t round_trip_ns = 0;
  bool both_ways = false;
};

LinkCounts counts_of(const std::string& title, const cli::Common& common) {
  std::string silence;
  const Status status = status_here(common, silence).value_or(Status());
  for (const auto& rail : status.ccm().rails()) {
    const std::uint64_t lost = std::min(rail.reads(), rail.errors() + rail.unanswered());
    if ("rail " + rail.name() == title)
      return {rail.reads() - lost, lost, rail.round_trip_mean_ns(), !rail.one_way() && !rail.late()};
  }
  for (const auto& network : status.ccm().networks()) {
    if ((network.is_disk() ? "disk " : "network ") + network.name() == title)
      return {network.heard(), network.lost(), network.round_trip_mean_ns(), network.state() == "beats"};
  }
  return {};
}

StepResult test_link(const std::string& title, const StepContext& context) {
  const LinkCounts before = counts_of(title, context.common);
  LinkCounts now = before;
  // A mailbox disk may carry less than one heartbeat a second.
  for (int round = 0; round < 10 && now.answered < before.answered + kLeastExchanges; ++round) {
    std::this_thread::sleep_for(kLinkWatch);
    now = counts_of(title, context.common);
  }
  if (now.answered < before.answered + kLeastExchanges || now.lost < before.lost || !now.both_ways)
    return std::unexpected("it does not carry heartbeats in both directions; see hapair status --verbose");
  const std::uint64_t answered = now.answered - before.answered;
  const std::uint64_t lost = now.lost - before.lost;
  const std::string figures = fmt::format("{} heartbeats, {} lost, round trip {:.3f} ms", answered, lost,
                                          static_cast<double>(now.round_trip_ns) / 1e6);
  return lost * 10 > answered ? StepResult(std::unexpect, figures + "; check its cables and switches") : figures;
}

StepResult test_preemption(const std::string& pool, const StepContext& context) {
  // It preempts the trial key until its input is closed.
  const auto owner = LineSession::start(reserve_command(context.setting.config, pool, "test-preempt"));
  if (!owner) return std::unexpected(owner.error());
  const agent::ProcessResult result = agent::run_attached(
      on_partner(context.setting.drills, {"hapair", "drill", "part", "writes", "--pool", pool}), context.patience);
  const std::string said = agent::objection_of(result, "hapair-reserve");
  if (!result.succeeded()) return std::unexpected(said);
  return fmt::format("writes of {} were rejected once it was preempted: {}", context.setting.config.pair.partner.view(),
                     said);
}

std::string first_failure(const Json& drill) {
  for (const Json& check : drill.at("checks")) {
    if (!check.value("ok", false)) return text(check, "text");
  }
  return "the drill failed";
}

std::string checks_text(const Json& drill, std::initializer_list<std::string_view> names) {
  std::string sentences;
  for (const Json& check : drill.at("checks")) {
    if (std::ranges::count(names, text(check, "name")) > 0) append_item(sentences, text(check, "text"), "; ");
  }
  return sentences;
}

StepResult test_by_drill(const std::string& fault, const StepContext& context) {
  const agent::AgentConfig& config = context.setting.config;
  // The whole report is too long for a captured output.
  const Archive archive(config.state_dir);
  const std::vector<std::string> earlier = archive.names();
  const agent::ProcessResult result = agent::run_attached(
      on_this_node(context.common, {"drill", "run", fault, "--yes", config.pair.pair.text(), "--patience",
                                    fmt::format("{}s", context.patience / std::chrono::seconds(1))}),
      2 * (context.patience + context.setting.drills.longest));
  std::vector<std::string> names = archive.names();
  std::erase_if(names, [&](const std::string& name) { return std::ranges::count(earlier, name) > 0; });
  const auto drill = names.empty() ? std::nullopt : archive.read(names.back());
  if (!drill) return std::unexpected(result.err.empty() ? agent::objection_of(result, "the drill") : result.err);
  if (!drill->value("ok", false))
    return std::unexpected(fmt::format("{}; see hapair drill report {} on {}", first_failure(*drill), names.back(),
                                       config.pair.node.view()));
  std::string sentence = checks_text(*drill, {"watchdog resets", "power device", "service answers again"});
  const Json figures = drill->at("measured").at("figures");
  if (const auto fence_ms = number(figures, "fence_ms"))
    append_item(sentence, "proof after " + time_text(*fence_ms), "; ");
  if (figures.value("pools", Json::array()).empty() && fault == "power-off")
    return fmt::format("{} was switched off and is back; it is the home of no pool", config.pair.partner.view());
  if (sentence.empty() || fault == "power-off") append_item(sentence, checks_text(*drill, {"pools served"}), "; ");
  return sentence;
}

bool has_unconfirmed_device(const Status& status) {
  return std::ranges::any_of(status.fence_health(), &FenceDeviceStatus::unconfirmed);
}

// Each drill tests one device.
StepResult test_power_devices(const std::string& /*subject*/, const StepContext& context) {
  std::string sentences;
  std::string silence;
  std::optional<Status> status = status_here(context.common, silence);
  for (std::size_t i = 0; status && has_unconfirmed_device(*status); ++i) {
    if (i == context.setting.config.fencing.devices.size()) return std::unexpected("a device is still unconfirmed");
    const StepResult result = test_by_drill("power-device", context);
    if (!result) return result;
    append_item(sentences, *result, "; ");
    status = status_here(context.common, silence);
  }
  if (!status) return std::unexpected(silence);
  for (const FenceDeviceStatus& device : status->fence_health()) {
    if (device.identified())
      append_item(sentences, fmt::format("{} reports the system GUID of {}", device.name(), status->partner()), "; ");
  }
  return sentences.empty() ? "an earlier test or the operator has confirmed each" : sentences;
}

}  // namespace

std::vector<AcceptanceStep> acceptance_steps(const agent::AgentConfig& config, const PairView& view) {
  std::vector<AcceptanceStep> steps;
  const auto add_link = [&steps](const std::string& title) { steps.push_back({title, title, test_link}); };
  for (const ccm::RailConfig& rail : config.pair.rails) add_link("rail " + rail.name.text());
  for (const ccm::NetworkConfig& network : config.pair.networks) add_link(network.title());
  bool partner_has_pool = false;
  for (const agent::PoolConfig& pool : config.pools) {
    partner_has_pool |= pool.home == config.pair.partner;
    if (pool.home == config.pair.node && agent::is_reserved(pool))
      steps.push_back({"reservation " + pool.name.text(), pool.name.text(), test_preemption});
  }
  const bool leased = config.arbiter == agent::ArbiterKind::mailbox || config.arbiter == agent::ArbiterKind::corosync;
  if (const auto& ccm = view.there->ccm(); leased && ccm.has_watchdog() && !ccm.watchdog().container())
    steps.push_back({"watchdog", "watchdog", test_by_drill, ccm.watchdog().untested(), "watchdog"});
  if (std::ranges::any_of(config.fencing.devices, agent::switches_power)) {
    steps.push_back({"power devices", "", test_power_devices, has_unconfirmed_device(*view.here)});
    steps.push_back({"power loss", "power-off", test_by_drill, false, "power-off"});
  } else if (partner_has_pool) {
    steps.push_back({"planned takeover", "planned", test_by_drill, false, "planned"});
  }
  return steps;
}

StepResult run_step(const std::string& name, const StepContext& context) {
  const SystemClock clock;
  for (const Instant until = clock.now() + context.patience;; std::this_thread::sleep_for(kHealthPoll)) {
    const PairView view = observe_pair(context.common, context.setting.drills);
    const std::vector<std::string> missing = missing_of(protection(context.setting.config, view));
    if (!missing.empty() && clock.now() >= until) return std::unexpected("not started: " + joined(missing, "; "));
    if (!missing.empty()) continue;
    const std::vector<AcceptanceStep> steps = acceptance_steps(context.setting.config, view);
    const auto step = std::ranges::find(steps, name, &AcceptanceStep::name);
    return step == steps.end() ? std::unexpected("the device is gone") : step->test(step->subject, context);
  }
}

std::vector<std::string> reserve_command(const agent::AgentConfig& config, const std::string& pool,
                                         const char* action) {
  agent::ResourcePlaces places;
  places.reserve_program = config.places.reserve_program;
  places.reserve_identity = agent::reserve_identity(config.pair);
  for (const agent::PoolConfig& each : config.pools) {
    const auto resource =
        std::ranges::find(each.resources, agent::ResourceKind::reservation, &agent::ResourceConfig::kind);
    if (each.name.view() != pool || resource == each.resources.end()) continue;
    std::vector<std::string> words = agent::call_of(each, *resource, agent::ResourceAction::monitor, {}, places).argv;
    words.at(1) = action;
    return words;
  }
  return {};
}

}  // namespace hapair::drills
