// `hapair reload`: applies the configuration file on this node.
#include <memory>
#include <nlohmann/json.hpp>
#include <sstream>

#include "agent/config/agent_config.h"
#include "agent/config/reload_rules.h"
#include "agent/rules/config_rules.h"
#include "agent/tools/cli/apply/daemon_control.h"
#include "agent/tools/cli/apply/node_files.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/cli/setup/check_command.h"
#include "agent/tools/render/answer.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

Exit report_reload(const Common& common, bool accepted, const std::string& reason) {
  if (common.json) print_json({{"accepted", accepted}, {"reason", reason}});
  if (!accepted) print_error("hapair: reload rejected; " + reason);
  if (accepted && !common.json) print(reason + "\n");
  return accepted ? Exit::ok : Exit::failed;
}

// hapaird keeps the rules that need no other program, and logs its refusal. This adds the rest of `hapair check`. As in
// hapaird, a problem that the pair has already does not block a reload.
std::string problems_on_node(const Common& common) {
  const auto next = agent::load_agent_config(common.config);
  const auto active = next && optional_status(common) ? active_config(common, "hapaird") : std::nullopt;
  if (!active || !agent::change_between(*active, *next).by_restart.empty() || *active->document == *next->document)
    return {};
  const auto problems_of = [](const agent::AgentConfig& config) {
    return check_node(config, {.only_problems = true}).found.problems;
  };
  std::vector<std::string> problems =
      agent::new_problems(agent::check_rules(*next, {}).found.problems, problems_of(*next));
  if (!problems.empty()) problems = agent::new_problems(problems_of(*active), problems);
  return problems.empty() ? "" : "the previous configuration is still active: " + joined(problems, "; ");
}

Exit reload(const Common& common) {
  if (const std::string problems = problems_on_node(common); !problems.empty())
    return report_reload(common, false, problems);
  const auto outcome = request_reload(common);
  return outcome ? report_reload(common, outcome->accepted, outcome->reason) : complain(common, outcome.error());
}

Exit show_reload_plan(const Common& common) {
  if (const std::string problems = problems_on_node(common); !problems.empty())
    return report_reload(common, false, problems);
  control::v1::Request request;
  request.mutable_reload_plan();
  const auto reply = ask(common, request);
  if (!reply) return complain(common, reply.error());
  if (!reply->command().accepted()) return report_reload(common, false, reply->command().reason());
  std::vector<std::string> steps;
  std::istringstream lines(reply->command().reason());
  for (std::string step; std::getline(lines, step);) steps.push_back(step);
  const std::string summary = steps.empty() ? "a reload would change nothing" : "a reload would:";
  if (common.json) {
    print_json({{"accepted", true}, {"reason", summary}, {"steps", steps}});
    return Exit::ok;
  }
  print(summary + "\n");
  for (const std::string& step : steps) print("  " + step + "\n");
  return Exit::ok;
}

}  // namespace

void add_reload(CommandLine& line) {
  const auto dry_run = std::make_shared<bool>(false);
  line.add("reload",
           {.what = "apply the configuration file, touching only what changed",
            .example = "hapair reload --dry-run",
            .notes = "It reloads pools, resources, alerts, fencing, takeover, giveback and shutdown. Other changes "
                     "need hapair restart.\n"
                     "It applies the whole file or nothing, and waits for the outcome."},
           [&line, dry_run] { return *dry_run ? show_reload_plan(line.common()) : reload(line.common()); })
      .add_flag("--dry-run", *dry_run, "print the plan and change nothing");
}

}  // namespace hapair::cli
