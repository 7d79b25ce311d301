#include "agent/tools/render/forecast_text.h"

#include <fmt/core.h>

#include "agent/config/forecast.h"
#include "agent/config/limits.h"
#include "agent/config/recommended_setup.h"
#include "agent/config/takeover_timeline.h"
#include "agent/config/uncovered.h"

namespace hapair::cli {
namespace {

constexpr std::size_t kForecastIndent = 4;

std::string row(const std::string& head, const std::string& text, const Style& style) {
  return "  " + head + "\n" + std::string(kForecastIndent, ' ') + wrapped(text, kForecastIndent, style.width) + "\n";
}

}  // namespace

std::string forecast_text(const agent::AgentConfig& config, const Style& style) {
  const agent::Tolerance tolerance = agent::tolerance(config);
  const std::string survives = fmt::format(
      "Without fencing or moving a pool, this configuration survives a pause of {} and a link outage of {} "
      "(limited by {}).{}",
      duration_text(tolerance.pause.count()), duration_text(tolerance.link_outage.count()), tolerance.limited_by,
      config.arbiter == agent::ArbiterKind::pacemaker ? " Corosync's own timeouts apply as well." : "");
  std::string out = "\n" + wrapped(survives, 0, style.width) + "\n";
  out +=
      "\n" +
      toned(fmt::format("Expected result of each failure (arbiter {}):", text_of(config.arbiter)), Tone::dim, style) +
      "\n";
  for (const agent::Forecast& row_of : agent::forecast(config)) {
    const std::string head = row_of.failure + (row_of.by_itself ? "" : toned(" - needs an operator", Tone::bad, style));
    out += row(head, row_of.outcome, style);
  }
  out += "\n" + toned("Steps of a takeover after the partner fails:", Tone::dim, style) + "\n";
  for (const agent::TimelineStep& step : agent::takeover_timeline(config)) {
    const std::string most =
        step.at_most ? "at most " + duration_text(step.at_most->count()) : std::string("no fixed limit");
    out += "  " + padded(most, 18) + "  " + wrapped(step.what, 22, style.width) + "\n";
  }
  return out + uncovered_text(config, style);
}

std::string setup_text(const agent::AgentConfig& config, const Style& style) {
  return wrapped(agent::nearest_setup(config).text(), 0, style.width) + "\n";
}

Json setup_json(const agent::AgentConfig& config) {
  const agent::SetupMatch match = agent::nearest_setup(config);
  return {{"name", match.name}, {"lacks", match.lacks}, {"text", match.text()}};
}

std::string uncovered_text(const agent::AgentConfig& config, const Style& style) {
  std::string out;
  for (const agent::Uncovered& each : agent::uncovered_failures(config))
    out += row(each.failure, "remedy: " + each.remedy, style);
  return out.empty() ? out : "\nThese failures would need an operator:\n" + out;
}

std::string lease_gain_text(const std::optional<agent::LeaseGain>& gain, const Style& style) {
  if (!gain) return "";
  const std::string text = fmt::format(
      "The wait for a lease would fall from {} to {} with ccm.watchdog.timeout_ms {:.0f} and lease.stop_ms {:.0f} on "
      "both nodes. A node that has lost its lease is then reset if its pools take longer than that to stop.",
      duration_text(gain->wait.count()), duration_text(gain->shorter_wait.count()), ms_of(gain->times.watchdog),
      ms_of(gain->times.stop));
  return "\n" + wrapped(text, 0, style.width) + "\n";
}

Json lease_gain_json(const std::optional<agent::LeaseGain>& gain) {
  if (!gain) return nullptr;
  return {{"wait_ms", ms_of(gain->wait)},
          {"shorter_wait_ms", ms_of(gain->shorter_wait)},
          {"watchdog_timeout_ms", ms_of(gain->times.watchdog)},
          {"stop_ms", ms_of(gain->times.stop)}};
}

Json uncovered_json(const agent::AgentConfig& config) {
  Json all = Json::array();
  for (const agent::Uncovered& each : agent::uncovered_failures(config))
    all.push_back({{"kind", text_of(each.kind)}, {"failure", each.failure}, {"remedy", each.remedy}});
  return all;
}

Json forecast_json(const agent::AgentConfig& config) {
  Json failures = Json::array();
  for (const agent::Forecast& row_of : agent::forecast(config)) {
    failures.push_back({{"kind", text_of(row_of.kind)},
                        {"failure", row_of.failure},
                        {"outcome", row_of.outcome},
                        {"by_itself", row_of.by_itself}});
  }
  Json timeline = Json::array();
  for (const agent::TimelineStep& step : agent::takeover_timeline(config)) {
    Json one{{"what", step.what}, {"at_most_ms", nullptr}};
    if (step.at_most) one["at_most_ms"] = ms_of(*step.at_most);
    timeline.push_back(std::move(one));
  }
  const agent::Tolerance tolerance = agent::tolerance(config);
  return {{"failures", std::move(failures)},
          {"uncovered", uncovered_json(config)},
          {"takeover", std::move(timeline)},
          {"tolerance",
           {{"pause_ms", ms_of(tolerance.pause)},
            {"link_outage_ms", ms_of(tolerance.link_outage)},
            {"limited_by", tolerance.limited_by}}}};
}

}  // namespace hapair::cli
