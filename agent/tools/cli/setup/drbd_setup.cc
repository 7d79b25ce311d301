#include "agent/tools/cli/setup/drbd_setup.h"

#include <fmt/core.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <chrono>
#include "agent/base/os/run_to_end.h"
#include "agent/config/drbd_config.h"
#include "agent/types/drbd/drbd_settings.h"
#include "agent/types/drbd/drbd_state.h"
#include "ccm/base/fd.h"

namespace hapair::cli {
namespace {

constexpr const char* kDrbdUnit = "hapair-drbd.service";

std::string resource_file_of(const agent::DrbdConfig& drbd) { return "/etc/drbd.d/" + drbd.resource + ".res"; }

std::string text_in(const std::string& file) { return read_file(file, std::size_t{1} << 20U).value_or(""); }

bool is_foreign_file(const agent::DrbdConfig& drbd) {
  const std::string text = text_in(resource_file_of(drbd));
  return !drbd.disk.empty() && !text.empty() && !text.starts_with("# Written by hapair");
}

std::string wanted_resource_file(const agent::DrbdConfig& drbd) {
  utsname names{};
  ::uname(&names);
  return agent::drbd_resource_file(drbd, names.nodename);
}

agent::ProcessResult dry_run(const char* command, const agent::DrbdConfig& drbd) {
  return agent::run_tool({agent::program_named("drbdadm"), "--dry-run", command, drbd.resource},
                         std::chrono::seconds(30));
}

// A file that hapair has yet to write is checked once it is there.
std::vector<std::string> resource_problems(const agent::DrbdConfig& drbd) {
  if (is_foreign_file(drbd))
    return {resource_file_of(drbd) +
            " was not written by hapair; to adopt it, remove the parameters disk and addresses"};
  if (agent::program_named("drbdadm").empty() || ::geteuid() != 0 || ::access("/proc/drbd", F_OK) != 0) return {};
  if (!agent::read_proc_drbd().starts_with("version: 8.4"))
    return {"hapair needs DRBD 8.4, which is part of Debian's kernel"};
  if (!drbd.disk.empty() && text_in(resource_file_of(drbd)) != wanted_resource_file(drbd)) return {};
  const agent::ProcessResult up = dry_run("up", drbd);
  if (!up.out.contains("new-minor")) return {agent::objection_of(up, "drbdadm")};
  return agent::unsafe_drbd_settings(drbd, up.out, dry_run("fence-peer", drbd).out);
}

}  // namespace

// The unit stops after hapaird and before the network, so that a standby leaves its partner in good order.
void plan_drbd(const agent::AgentConfig& config, std::vector<PreparationStep>& steps) {
  std::string commands;
  std::vector<PreparationStep> devices;
  for (const agent::PoolConfig& pool : config.pools) {
    const auto drbd = agent::drbd_of(config, pool);
    if (!drbd || is_foreign_file(*drbd)) continue;
    if (const std::string file = resource_file_of(*drbd);
        !drbd->disk.empty() && text_in(file) != wanted_resource_file(*drbd))
      steps.push_back({.what = "write " + file, .file = file, .content = wanted_resource_file(*drbd), .urgent = true});
    const std::string minor = std::to_string(drbd->minor);
    commands += fmt::format("ExecStart=-{0} attach {1} {2}\nExecStop=-/sbin/drbdsetup down {1}\n", drbd->program,
                            drbd->resource, minor);
    if (agent::parse_drbd_state(agent::read_proc_drbd(), drbd->minor).exists) continue;
    // A new disk cannot be attached until it has metadata.
    devices.push_back({.what = "create " + drbd->device(),
                       .command = {"sh", "-c", R"("$0" attach "$1" "$2" || grep -q "^ *$2: " /proc/drbd)",
                                   drbd->program, drbd->resource, minor},
                       .urgent = true});
  }
  if (commands.empty()) return;
  steps.insert(steps.end(), devices.begin(), devices.end());
  const std::string file = std::string("/etc/systemd/system/") + kDrbdUnit;
  const std::string unit =
      "# Written by hapair prepare.\n[Unit]\nDescription=DRBD resources of hapair's "
      "pools\nWants=network-online.target\n"
      "After=network-online.target\nBefore=hapaird.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\n" +
      commands + "[Install]\nWantedBy=hapaird.service\n";
  const bool changed = text_in(file) != unit;
  if (changed)
    steps.push_back(
        {.what = "attach the DRBD disks at boot (" + file + ")", .file = file, .content = unit, .urgent = true});
  if (changed || ::access((std::string("/etc/systemd/system/hapaird.service.wants/") + kDrbdUnit).c_str(), F_OK) != 0)
    steps.push_back(
        {.what = std::string("enable ") + kDrbdUnit, .command = {"systemctl", "enable", "--now", kDrbdUnit}});
}

CheckFindings check_drbd(const agent::AgentConfig& config) {
  CheckFindings found;
  for (std::size_t p = 0; p < config.pools.size(); ++p) {
    const auto drbd = agent::drbd_of(config, config.pools[p]);
    if (!drbd) continue;
    for (const std::string& problem : resource_problems(*drbd)) {
      found.problems.push_back(config.source.remark(fmt::format("pools[{}].resources[0]", p),
                                                    "DRBD resource " + drbd->resource + ": " + problem));
    }
  }
  if (agent::has_drbd_pool(config) && ::access("/etc/systemd/system/multi-user.target.wants/drbd.service", F_OK) == 0)
    found.problems.emplace_back(
        "drbd.service would connect stale copies, and wait for the partner at boot; run: systemctl disable drbd");
  return found;
}

std::vector<std::string> first_copy_commands(const PairPlan& plan) {
  std::vector<std::string> commands;
  for (const PlannedPool& pool : plan.pools) {
    if (!pool.drbd.contains('/')) continue;
    commands.push_back(fmt::format("hapair drbd create {}   # on both nodes", pool.name));
    commands.push_back(
        fmt::format("hapair drbd first {}{}   # on one node", pool.name, pool.is_block() ? "" : " --mkfs"));
  }
  return commands;
}

}  // namespace hapair::cli
