// `hapair apply`.
#include "agent/tools/cli/apply/apply_commands.h"
#include <memory>
#include "agent/tools/cli/apply/node_steps.h"
#include "agent/tools/render/answer.h"

namespace hapair::cli {

void add_apply_options(arguments::Command command, ApplyOptions& options) {
  command.add_flag("--dry-run", options.dry_run, "check both nodes, print the plan and change nothing");
  command.add_flag("--force", options.force,
                   "override edits on the partner, holds of removed pools and the readiness check");
  command.add_flag("--repair", options.repair, "take the pools out of fstab, the nodes' own exports and the like");
  command.add_option("--via", options.via, kViaHelp).type_name("COMMAND");
}

void add_change_options(arguments::Command command, ApplyOptions& options) {
  add_apply_options(command, options);
  command.add_flag("--partner-down", options.partner_down,
                   "change only this node; the partner, which must be proven down, serves nothing until hapair apply");
}

std::vector<Ending> apply_endings() {
  return {{0, "success"},
          {1, "refused or failed, or the pair became critical"},
          {2, "usage error"},
          {78, "configuration error"}};
}

Exit apply_request(const Common& common, const PairContact& pair, const std::expected<ApplyRequest, Failure>& request,
                   const ApplyOptions& options) {
  if (!request) return complain(common, request.error());
  const ApplyOutcome outcome = apply_to_pair(common, pair, *request, options);
  if (common.json) print_json(outcome.json);
  return outcome.exit;
}

void add_apply(CommandLine& line) {
  const auto options = std::make_shared<ApplyOptions>();
  const auto run = [&line, options] {
    const Common& common = line.common();
    const auto pair = contact_pair(common, *options);
    if (!pair) return complain(common, pair.error());
    return apply_request(common, *pair, request_for(common, *pair, pair->text), *options);
  };
  add_change_options(
      line.add("apply",
               {.what = "take this node's configuration to both nodes, and wait for health",
                .example = "hapair apply --dry-run",
                .endings = apply_endings(),
                .notes = "It checks and prepares both nodes, then starts, reloads or restarts them in a safe order.\n"
                         "If it is interrupted, run it again."},
               run),
      *options);
  line.add_hidden("apply-step", [&line] { return serve_step(line.common()); });
}

}  // namespace hapair::cli
