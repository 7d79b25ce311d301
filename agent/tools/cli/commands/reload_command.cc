// `hapair reload`: applies the configuration file on this node.
#include <memory>
#include <sstream>

#include "agent/config/agent_config.h"
#include "agent/tools/cli/apply/daemon_control.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/render/answer.h"
#include "agent/types/pool_usages.h"

namespace hapair::cli {
namespace {

Exit report_reload(const Common& common, bool accepted, const std::string& reason) {
  if (common.json) print_json({{"accepted", accepted}, {"reason", reason}});
  if (!accepted) print_error("hapair: reload rejected; " + reason);
  if (accepted && !common.json) print(reason + "\n");
  return accepted ? Exit::ok : Exit::failed;
}

// hapaird cannot wait for drbdadm, so it does not know the disk of a resource that the file adopts.
std::string adopted_disk_conflict(const Common& common) {
  const auto config = agent::load_agent_config(common.config);
  agent::Usages adopted = config ? agent::usages_in(config->pools) : agent::Usages();
  std::erase_if(
      adopted, [](const auto& each) { return each.kind != agent::Usage::Kind::replica || each.name.starts_with('/'); });
  if (adopted.empty()) return {};
  const auto conflicts = agent::find_conflicts(config->pair, config->pools, agent::ask_tools(adopted).members);
  return conflicts.empty() ? "" : conflicts.front().text;
}

Exit reload(const Common& common) {
  if (const std::string conflict = adopted_disk_conflict(common); !conflict.empty())
    return report_reload(common, false, conflict);
  const auto outcome = request_reload(common);
  return outcome ? report_reload(common, outcome->accepted, outcome->reason) : complain(common, outcome.error());
}

Exit show_reload_plan(const Common& common) {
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
