#include "agent/tools/drills/drill_text.h"

#include <fmt/core.h>

#include <algorithm>
#include <sstream>

#include "agent/config/limits.h"
#include "agent/config/takeover_timeline.h"
#include "agent/tools/drills/report.h"
#include "agent/tools/drills/scarcity.h"
#include "agent/tools/render/text.h"
#include "ccm/base/join.h"
#include "heartbeat/timeout_factor.h"

namespace hapair::drills {
namespace {

using cli::Json;

std::string named(std::string_view text, const agent::AgentConfig& config) {
  return with_names(text, config.pair.node.view(), config.pair.partner.view());
}

// The time from the fault to its detection: the usual time with regular heartbeats, and the maximum.
std::pair<Duration, Duration> verdict_times(const Fault& fault, const agent::AgentConfig& config) {
  if (fault.name.starts_with("agent-")) {
    return {config.heartbeat.agent_floor + config.pair.pace, config.heartbeat.ceiling + 2 * config.pair.pace};
  }
  const Duration stands = fault.name == "storage-stall" ? kStallLimit : Duration{};
  return {stands + agent::silent_after(config), heartbeat::kMaxTimeoutFactor * stands + agent::beats_end(config)};
}

std::string_view pools_sentence(Pools pools) {
  switch (pools) {
    case Pools::stay:
      return "no pool moves";
    case Pools::released:
      return "{partner} hands its pools over, and {node} serves them and gives them back";
    case Pools::taken:
      return "{node} takes over the pools of {partner} once it is proven down, and gives them back";
  }
  return "";
}

}  // namespace

Json expectation(const Fault& fault, const agent::AgentConfig& config) {
  Json words = Json::array();
  std::istringstream verdicts{std::string(fault.verdicts)};
  for (std::string word; verdicts >> word;) words.push_back(word);
  Json expected{{"verdicts", words.empty() ? Json::array({"alive"}) : words},
                {"pools", text_of(fault.pools)},
                {"felt", fault.felt}};
  expected["pool_count"] = std::ranges::count_if(
      config.pools, [&](const auto& pool) { return pool.home.view() == config.pair.partner.view(); });
  // In a clean reboot, the node announces the shutdown itself, after an unknown time.
  if (words.empty() || fault.pools == Pools::released) return expected;
  const auto [usual, at_most] = verdict_times(fault, config);
  expected["verdict_ms"] = ms_of(usual);
  expected["verdict_at_most_ms"] = ms_of(at_most);
  return expected;
}

Json catalogue_json(const agent::AgentConfig& config) {
  Json all = Json::array();
  for (const Fault& fault : catalogue()) {
    all.push_back({{"name", fault.name},
                   {"what", named(fault.what, config)},
                   {"radius", named(fault.radius, config)},
                   {"undone", named(fault.undone, config)},
                   {"built_in", fault.built_in && fault.place != Place::nowhere},
                   {"expected", expectation(fault, config)}});
  }
  return all;
}

std::string catalogue_text(const agent::AgentConfig& config) {
  std::string out;
  for (const Fault& fault : catalogue()) {
    out += fmt::format("{}  {}{}\n", cli::padded(fault.name, 13), named(fault.what, config),
                       fault.built_in || fault.place == Place::nowhere ? "" : " (needs a program in drills.programs)");
  }
  return out +
         "\nRun hapair drill plan FAULT for its requirements, expected result and undo step.\n"
         "hapair drill run acceptance tests all that the pair relies on, in both nodes.\n";
}

Plan plan_of(const Fault& fault, const agent::AgentConfig& config, std::vector<Point> points) {
  Plan plan{.fault = &fault,
            .pair = config.pair.pair.text(),
            .node = config.pair.node.text(),
            .partner = config.pair.partner.text(),
            .points = std::move(points),
            .expected = expectation(fault, config),
            .timeline = {}};
  if (fault.pools != Pools::taken) return plan;
  for (const agent::TimelineStep& step : agent::takeover_timeline(config)) {
    plan.timeline.push_back(fmt::format("{:>9}  {}", step.at_most ? time_text(ms_of(*step.at_most)) : "", step.what));
  }
  return plan;
}

std::string plan_text(const Plan& plan) {
  const auto named_here = [&plan](std::string_view text) { return with_names(text, plan.node, plan.partner); };
  const Fault& fault = *plan.fault;
  std::string verdicts;
  for (const Json& word : plan.expected.at("verdicts")) {
    append_item(verdicts, word.get<std::string>(), " or ");
  }
  std::string out = fmt::format(
      "drill {} of pair {}, run from {}\n\n"
      "  fault     {}\n"
      "  impact    {}\n"
      "  undo      {}\n",
      fault.name, plan.pair, plan.node, named_here(fault.what), named_here(fault.radius), named_here(fault.undone));
  out += fmt::format("  duration  {}\n", fault.lasts == Duration{} ? std::string("until the pools are served")
                                                                   : time_text(ms_of(fault.lasts)));
  out += fmt::format("  expected  partner state {}", verdicts);
  if (plan.expected.contains("verdict_ms")) {
    out += fmt::format(" after {}, at most {}", time_text(plan.expected["verdict_ms"].get<double>()),
                       time_text(plan.expected["verdict_at_most_ms"].get<double>()));
  }
  out += fmt::format("\n            {}\n", named_here(pools_sentence(fault.pools)));
  if (!plan.timeline.empty()) out += "\n  longest time for each takeover step\n";
  for (const std::string& step : plan.timeline) out += "  " + step + "\n";
  out += "\n  pre-checks\n";
  for (const Point& point : plan.points) {
    out +=
        point.missing.empty() ? fmt::format("    ok   {}\n", point.what) : fmt::format("    FAIL {}\n", point.missing);
  }
  const bool ready = missing_of(plan.points).empty();
  return out + (ready ? fmt::format("\nhapair drill run {}\n", fault.name)
                      : std::string("\nThe drill cannot run until the failed pre-checks pass.\n"));
}

Json plan_json(const Plan& plan) {
  const auto named_here = [&plan](std::string_view text) { return with_names(text, plan.node, plan.partner); };
  Json points = Json::array();
  for (const Point& point : plan.points) {
    points.push_back({{"what", point.what}, {"ok", point.missing.empty()}, {"missing", point.missing}});
  }
  return {{"fault", plan.fault->name},
          {"pair", plan.pair},
          {"observer", plan.node},
          {"partner", plan.partner},
          {"what", named_here(plan.fault->what)},
          {"radius", named_here(plan.fault->radius)},
          {"undone", named_here(plan.fault->undone)},
          {"lasts_ms", ms_of(plan.fault->lasts)},
          {"expected", plan.expected},
          {"needs", std::move(points)},
          {"ready", missing_of(plan.points).empty()}};
}

}  // namespace hapair::drills
