#include "agent/tools/cli/apply/apply_report.h"

#include <fmt/core.h>
#include <cstdio>
#include <utility>
#include "agent/base/os/printable.h"
#include "agent/tools/render/answer.h"
#include "agent/tools/render/health_text.h"
#include "ccm/base/join.h"

namespace hapair::cli {

ApplyReport::ApplyReport(const Common& common, std::array<std::string, 2> nodes, bool dry_run, std::string repeat_with)
    : as_json_(common.json),
      dry_run_(dry_run),
      nodes_(std::move(nodes)),
      repeat_with_(std::move(repeat_with)),
      json_{{"dry_run", dry_run},     {"changed", false},          {"steps", Json::array()},
            {"notes", Json::array()}, {"warnings", Json::array()}, {"problems", Json::array()},
            {"health", nullptr}} {}

void ApplyReport::say(const std::string& line, const std::string& indent) const {
  if (as_json_) return;
  print(indent + agent::printable_line(line) + "\n");
  std::fflush(stdout);
}

void ApplyReport::show_plan(const std::vector<std::string>& notes, const std::array<NodePlan, 2>& plans,
                            const std::vector<OrderedStep>& steps) {
  for (const std::size_t node : {kOwnNode, kPartnerNode}) {
    for (const std::string& warning : plans.at(node).warnings) {
      json_["warnings"].push_back(nodes_.at(node) + ": " + warning);
      say("Warning: " + nodes_.at(node) + ": " + warning);
    }
  }
  json_["notes"] = notes;
  for (const std::string& note : notes) say(note);
  for (const OrderedStep& step : steps) {
    for (const std::string& what : step.what) {
      if (dry_run_ && json_["steps"].empty()) say("Plan:");
      json_["steps"].push_back({{"node", nodes_.at(step.node)}, {"what", what}, {"done", false}});
      if (dry_run_) say(fmt::format("{}. {}: {}", json_["steps"].size(), nodes_.at(step.node), what), "  ");
    }
  }
  if (json_["steps"].empty()) say("The nodes that are up already run this configuration.");
}

void ApplyReport::step_begins(const OrderedStep& step) const {
  const std::string& node = nodes_.at(step.node);
  if (step.step == ApplyStep::verify) say("Checking that the changed pools can start on " + node);
  for (std::size_t number = done_; const std::string& what : step.what)
    say(fmt::format("Step {} of {}: {}: {}", ++number, json_["steps"].size(), node, what));
}

void ApplyReport::add_note(const std::string& note) {
  json_["notes"].push_back(note);
  say(note);
}

void ApplyReport::step_done(const OrderedStep& step) {
  if (step.what.empty()) return;
  json_["changed"] = true;
  for (const std::size_t end = done_ + step.what.size(); done_ < end; ++done_) json_["steps"][done_]["done"] = true;
}

ApplyOutcome ApplyReport::end_with_error(Exit exit, const std::string& error) {
  json_["error"] = error;
  print_error("hapair: " + error);
  return {exit, json_};
}

ApplyOutcome ApplyReport::refuse(Exit exit, const std::vector<std::string>& problems) {
  json_["problems"] = problems;
  const std::string next = ". Nothing was applied. Correct that, then " + repeat_with_;
  if (problems.size() == 1)
    return end_with_error(exit, problems.front() + (exit == Exit::failed ? ". Nothing was changed" : next));
  for (const std::string& problem : problems) print_error(problem);
  return end_with_error(exit, fmt::format("found {} problems{}", problems.size(), next));
}

ApplyOutcome ApplyReport::fail(const OrderedStep& step, const std::string& why,
                               const std::array<std::string, 2>& states) {
  json_["states"] = {{nodes_[0], states[0]}, {nodes_[1], states[1]}};
  return fail(step, fmt::format("{}. Now {} {}, and {} {}", why, nodes_[0], states[0], nodes_[1], states[1]));
}

ApplyOutcome ApplyReport::fail(const OrderedStep& step, const std::string& why) {
  return end_with_error(Exit::failed,
                        fmt::format("{}: {}{}. Correct the cause, then {}", nodes_.at(step.node),
                                    step.what.empty() ? "" : joined(step.what) + ": ", why, repeat_with_));
}

ApplyOutcome ApplyReport::finish(const std::optional<control::v1::Health>& health, const std::string& trouble) {
  if (dry_run_ && !json_["steps"].empty()) say("Nothing was changed, because of --dry-run.");
  if (health) json_["health"] = json_of(*health);
  if (health && !as_json_) print(health_text(*health, style_of_terminal()));
  if (trouble.empty()) return {Exit::ok, json_};
  return end_with_error(Exit::failed, "the configuration is applied, but " + trouble);
}

}  // namespace hapair::cli
