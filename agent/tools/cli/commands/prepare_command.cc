// `hapair prepare`: sets up the kernel modules and settings that the pools need on this node.

#include <memory>

#include "agent/base/os/printable.h"
#include "agent/config/agent_config.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/render/answer.h"
#include "agent/types/outside/outside_uses.h"
#include "agent/types/pool_usages.h"
#include "agent/types/setup/type_setup.h"

namespace hapair::cli {
namespace {

std::vector<std::string> problems_left_to_user(const agent::AgentConfig& config) {
  std::vector<std::string> problems;
  const agent::MemberDisks members = agent::ask_tools(agent::usages_in(config.pools)).members;
  for (const OutsideUse& use : find_outside_uses(config.pair, config.pools, members, KernelTargets::read)) {
    if (use.repairable()) continue;
    problems.push_back(agent::printable_line(config.pools[use.resource.pool].name.text() + ": " + use.text + "; " +
                                             use.manual_remedy));
  }
  return problems;
}

Exit prepare_node(const Common& common, bool dry_run) {
  const auto config = agent::load_agent_config(common.config);
  if (!config) return complain(common, {Exit::configuration, config.error().lines().front() + "; see hapair check"});
  std::string packages;
  for (const std::string& package : missing_packages(config->pools)) packages += " " + package;
  if (!packages.empty() && !dry_run)
    return complain(common,
                    {Exit::failed, "nothing was changed, because packages are missing; run: apt install" + packages});
  std::vector<std::string> steps;
  if (!packages.empty()) steps.push_back("ask you to run: apt install" + packages);
  for (const PreparationStep& step : pending_preparation(config->pair, config->pools)) {
    if (const auto done = dry_run ? std::expected<void, std::string>() : carry_out(step); !done)
      return complain(common, {Exit::failed, done.error()});
    steps.push_back(step.what);
  }
  const std::vector<std::string> problems = problems_left_to_user(*config);
  if (common.json) {
    Json json{{"dry_run", dry_run}, {"steps", steps}};
    if (!problems.empty()) json["problems"] = problems;
    print_json(json);
  } else if (!steps.empty() || problems.empty()) {
    print(steps.empty() ? "This node is already prepared.\n" : dry_run ? "hapair prepare would:\n" : "Steps done:\n");
    for (const std::string& step : steps) print("  " + agent::printable_line(step) + "\n");
  }
  for (const std::string& problem : problems) print_error("hapair: " + problem);
  return problems.empty() ? Exit::ok : Exit::failed;
}

}  // namespace

void add_prepare(CommandLine& line) {
  const auto dry_run = std::make_shared<bool>(false);
  line.add("prepare",
           {.what = "set up the modules and settings that the pools need on this node",
            .example = "hapair prepare --dry-run",
            .endings = {{0, "success"}, {1, "failed"}, {2, "usage error"}, {78, "configuration error"}},
            .notes =
                "Run it on each node, one after the other, before a pool with LVM, ZFS, DRBD, LIO or nvmet starts.\n"
                "It takes a pool out of fstab, the node's own exports and whatever else would start it.\n"
                "It can be repeated, installs no package and never formats a disk."},
           [&line, dry_run] { return prepare_node(line.common(), *dry_run); })
      .add_flag("--dry-run", *dry_run, "print the steps and change nothing");
}

}  // namespace hapair::cli
