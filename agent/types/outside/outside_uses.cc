#include "agent/types/outside/outside_uses.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include "agent/types/outside/node_scan.h"

namespace hapair::cli {
namespace {

using Findings = std::vector<outside::Finding>;

Findings scan_node(const ccm::PairConfig& pair, const agent::PoolList& pools, const agent::MemberDisks& members,
                   KernelTargets targets) {
  outside::NodeScan scan(pools, members, pair.run_dir);
  outside::scan_mounts(scan);
  outside::scan_crypttab(scan);
  outside::scan_units(scan);
  outside::scan_zfs(scan);
  outside::scan_nfs(scan);
  outside::scan_samba(scan);
  outside::scan_saved_targets(scan);
  if (targets == KernelTargets::read) outside::scan_kernel_targets(scan);
  return scan.findings();
}

PreparationStep backup_step(const std::string& file) {
  const std::string copy = file + ".before-hapair";
  return {.what = "copy " + file + " to " + copy,
          .command = {"cp", "--preserve", "--backup=numbered", "--", file, copy}};
}

// The findings of one file become one step.
void add_edits(const Findings& findings, Steps& steps) {
  std::map<std::string, PreparationStep> by_file;
  for (const outside::Finding& finding : findings) {
    const outside::Repair& repair = finding.repair;
    if (!repair.edit) continue;
    const auto [known, is_new] = by_file.try_emplace(repair.file);
    PreparationStep& step = known->second;
    if (is_new) step = {.what = repair.what, .file = repair.file, .content = settings_in(repair.file)};
    step.content = repair.edit(step.content);
  }
  for (auto& [file, step] : by_file) {
    steps.push_back(backup_step(file));
    steps.push_back(std::move(step));
  }
}

void add_commands(const Findings& findings, Steps outside::Repair::* list, Steps& steps) {
  for (const outside::Finding& finding : findings) {
    for (const PreparationStep& step : finding.repair.*list) {
      if (std::ranges::count(steps, step.command, &PreparationStep::command) == 0) steps.push_back(step);
    }
  }
}

Steps steps_of_stage(Findings findings, outside::Stage stage) {
  std::erase_if(findings, [stage](const outside::Finding& finding) { return finding.stage != stage; });
  Steps steps;
  add_commands(findings, &outside::Repair::unmounts, steps);
  std::ranges::reverse(steps);  // a later mount may lie on an earlier one
  add_commands(findings, &outside::Repair::before_edit, steps);
  add_edits(findings, steps);
  // systemd derives units from fstab, and the NFS server's dependencies from its exports.
  if (!std::ranges::all_of(findings, &outside::Finding::routine) && outside::systemd_runs())
    steps.push_back({.what = "reload systemd", .command = {"systemctl", "daemon-reload"}});
  add_commands(findings, &outside::Repair::withdrawals, steps);
  add_commands(findings, &outside::Repair::restarts, steps);
  return steps;
}

}  // namespace

std::vector<OutsideUse> find_outside_uses(const ccm::PairConfig& pair, const agent::PoolList& pools,
                                          const agent::MemberDisks& members, KernelTargets targets) {
  std::vector<OutsideUse> uses;
  for (const outside::Finding& finding : scan_node(pair, pools, members, targets))
    uses.push_back({finding.resource, finding.text, finding.manual_remedy, finding.routine, finding.keeps_mounted});
  return uses;
}

Steps outside_repairs(const ccm::PairConfig& pair, const agent::PoolList& pools, const agent::MemberDisks& members) {
  Findings findings = scan_node(pair, pools, members, KernelTargets::read);
  std::set<agent::PoolIndex> doubtful;
  for (const outside::Finding& finding : findings) {
    if (!finding.manual_remedy.empty()) doubtful.insert(finding.resource.pool);
  }
  std::erase_if(findings, [&doubtful](const outside::Finding& each) { return doubtful.contains(each.resource.pool); });
  Steps steps = steps_of_stage(findings, outside::Stage::servers);
  std::ranges::move(steps_of_stage(findings, outside::Stage::mounts), std::back_inserter(steps));
  return steps;
}

}  // namespace hapair::cli
