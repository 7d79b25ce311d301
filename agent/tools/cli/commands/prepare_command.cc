// `hapair prepare`: sets up the kernel modules and settings that the pools need on this node.

#include <memory>

#include "agent/base/os/printable.h"
#include "agent/config/agent_config.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/render/answer.h"
#include "agent/types/setup/type_setup.h"

namespace hapair::cli {
namespace {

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
  if (common.json) {
    print_json({{"dry_run", dry_run}, {"steps", steps}});
    return Exit::ok;
  }
  print(steps.empty() ? "This node is already prepared.\n" : dry_run ? "hapair prepare would:\n" : "Steps done:\n");
  for (const std::string& step : steps) print("  " + agent::printable_line(step) + "\n");
  return Exit::ok;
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
                "It can be repeated, installs no package and never formats a disk."},
           [&line, dry_run] { return prepare_node(line.common(), *dry_run); })
      .add_flag("--dry-run", *dry_run, "print the steps and change nothing");
}

}  // namespace hapair::cli
