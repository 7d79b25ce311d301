#include "agent/tools/cli/setup/preparation.h"

#include <fmt/core.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>

#include "agent/base/os/run_to_end.h"
#include "agent/health/readiness/needs.h"
#include "agent/storage/write_caches.h"
#include "agent/tools/cli/setup/drbd_setup.h"
#include "agent/tools/cli/setup/plan_text.h"
#include "agent/tools/cli/setup/storage_check.h"
#include "ccm/base/fd.h"
#include "ccm/base/replace_file.h"

namespace hapair::cli {
namespace {

using Steps = std::vector<PreparationStep>;

constexpr std::size_t kLargestSettingsBytes = std::size_t{16} << 20U;
constexpr std::string_view kWrittenByPrepare = "# Written by hapair prepare.\n";

struct StackNeeds {
  std::set<std::string> modules;
  std::set<std::string> volume_groups;
  std::set<std::string> zfs_pools;
  std::set<std::string> lio_targets;
};

void add_needs(const agent::ResourceConfig& resource, StackNeeds& needs) {
  if (resource.provider != "heartbeat" && resource.provider != "hapair") return;
  for (const std::string& module : agent::modules_for(resource)) needs.modules.insert(module);
  if (resource.agent == "ZFS") needs.zfs_pools.insert(resource.parameter("pool"));
  if (resource.agent == "LVM-activate" && resource.parameter("vg_access_mode") == "system_id")
    needs.volume_groups.insert(resource.parameter("vgname"));
  if (resource.agent == "iscsi-target" ||
      (resource.agent == "iSCSITarget" && resource.parameter("implementation") == "lio-t"))
    needs.lio_targets.insert(resource.parameter("iqn"));
}

// Empty if the program is missing or fails.
std::optional<std::string> answer_of(std::vector<std::string> command) {
  command.front() = agent::program_named(command.front());
  if (command.front().empty()) return std::nullopt;
  agent::ProcessResult result = agent::run_tool(std::move(command), std::chrono::seconds(30));
  if (!result.succeeded()) return std::nullopt;
  std::erase_if(result.out, [](char c) { return c == ' ' || c == '\n'; });
  return result.out;
}

std::string settings_in(const std::string& file) { return read_file(file, kLargestSettingsBytes).value_or(""); }

bool plan_file(const std::string& what, const std::string& file, const std::string& content, Steps& steps) {
  if (settings_in(file) == content) return false;
  steps.push_back({.what = what + " (" + file + ")", .file = file, .content = content});
  return true;
}

void plan_modules(const std::set<std::string>& modules, Steps& steps) {
  std::string list(kWrittenByPrepare);
  for (const std::string& module : modules) {
    list += module + "\n";
    if (::access(("/sys/module/" + module).c_str(), F_OK) == 0) continue;
    steps.push_back({.what = "load the kernel module " + module,
                     .command = {"modprobe", module},
                     .remedy = module == "zfs" ? "install the packages zfs-dkms and linux-headers-amd64"
                                               : "use a kernel that has this module, such as Debian's",
                     .urgent = true});
  }
  if (!modules.empty()) plan_file("load the modules at boot", "/etc/modules-load.d/hapair.conf", list, steps);
}

// Returns the LVM system ID that this node will have after the steps have run.
std::string plan_system_id(Steps& steps) {
  const std::string source = answer_of({"lvm", "lvmconfig", "global/system_id_source"}).value_or("");
  if (!source.empty() && !source.ends_with("\"none\"")) {
    const std::string shown = answer_of({"lvm", "systemid"}).value_or("");
    return shown.substr(shown.find(':') + 1);
  }
  const std::string file = "/etc/lvm/lvmlocal.conf";
  steps.push_back({.what = "make the host name this node's LVM system ID (" + file + ")",
                   .file = file,
                   .content = fmt::format("{}\n{}global {{\n\tsystem_id_source = \"uname\"\n}}\n", settings_in(file),
                                          kWrittenByPrepare),
                   .urgent = true});
  utsname names{};
  ::uname(&names);
  return names.nodename;
}

// Deactivates the group here, unless it has this node's system ID: then it may be in service. The same holds for a
// group that a running resource has activated under the partner's ID, because a disk is missing.
void plan_volume_group(const std::string& group, const std::string& own_id, Steps& steps) {
  const auto report = [&group](const char* command, const char* field) {
    return answer_of({"lvm", command, "--foreign", "--noheadings", "-o", field, "--", group});
  };
  const auto owner = report("vgs", "systemid");
  if (!owner) return;
  const bool own = *owner == own_id;
  const bool in_service = own || ::access(("/run/hapair-lvm/" + group).c_str(), F_OK) == 0;
  if (!in_service && report("lvs", "lv_active").value_or("").contains("active")) {
    steps.push_back({.what = "deactivate the volume group " + group + " on this node",
                     .command = {"lvm", "vgchange", "--activate", "n", "--", group},
                     .remedy = "unmount its volumes, and remove them from /etc/fstab",
                     .urgent = true});
  }
  if (owner->empty() || (own && report("vgs", "autoactivation") == "enabled")) {
    steps.push_back({.what = "keep the volume group " + group + " from being activated at boot",
                     .command = {"lvm", "vgchange", "--setautoactivation", "n", "--", group},
                     .urgent = own});
  }
  if (!owner->empty()) return;
  steps.push_back({.what = "give the volume group " + group + " a system ID",
                   .command = {"lvm", "vgchange", "--yes", "--systemid", own_id, "--", group},
                   .urgent = true});
}

// These steps are not marked urgent, because `hapair check` has its own warning for volatile caches.
void plan_write_caches(const agent::AgentConfig& config, Steps& steps) {
  const agent::ToolReports reports = ask_tools(agent::zfs_queries(config.pools));
  for (const agent::VolatileCache& cache : agent::find_volatile_caches(config.pools, reports)) {
    if (cache.command.empty()) continue;
    steps.push_back(
        {.what = fmt::format("make {} acknowledge only durable writes ({})", cache.command.back(), cache.command.at(2)),
         .command = cache.command});
  }
}

// The ZFS resource agent imports a ZFS pool without a cache file. So a pool with a cache file was imported manually.
void plan_zfs_pool(const std::string& pool, Steps& steps) {
  if (::access("/sys/module/zfs", F_OK) != 0) return;
  if (answer_of({"zpool", "get", "-H", "-o", "value", "cachefile", "--", pool}).value_or("none") == "none") return;
  steps.push_back({.what = "export the ZFS pool " + pool + ", which this node would import at boot",
                   .command = {"zpool", "export", "--", pool},
                   .remedy = "stop whatever uses the pool",
                   .urgent = true});
}

// ZFS creates partitions 1 and 9 on a whole disk. The other node cannot import the pool until it rereads the table.
void plan_zfs_partitions(Steps& steps) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator("/sys/block", ignored)) {
    const fs::path& disk = entry.path();
    const std::string name = disk.filename();
    const bool unused = fs::exists(disk / "device", ignored) && fs::is_empty(disk / "holders", ignored);
    if (!unused || fs::exists(disk / (name + "9"), ignored) || fs::exists(disk / (name + "p9"), ignored)) continue;
    const std::string table = answer_of({"partx", "--noheadings", "-o", "NR,NAME", "/dev/" + name}).value_or("");
    if (!table.starts_with("1zfs-") || !table.ends_with('9')) continue;
    steps.push_back({.what = "read the ZFS partitions of /dev/" + name + ", which this node has not seen yet",
                     .command = {"blockdev", "--rereadpt", "/dev/" + name},
                     .remedy = "stop whatever uses the disk, or reboot this node",
                     .urgent = true});
  }
}

// An interactive targetcli saves all running targets when it exits, and the next boot would restore them. A restart of
// the same unit, as in an upgrade of its package, would remove all running targets.
void plan_lio(const std::set<std::string>& targets, Steps& steps) {
  const std::string folder = "/etc/systemd/system/rtslib-fb-targetctl.service.d/";
  std::string list;
  for (const std::string& iqn : targets) list += in_json(iqn) + "\n";
  plan_file("list hapair's iSCSI targets", folder + "hapair-targets", list, steps);
  const std::string drop_in = fmt::format(
      "{0}[Service]\nExecStop=\n"
      "ExecCondition=/bin/sh -c '! grep -qsFf {1}hapair-targets /etc/rtslib-fb-target/saveconfig.json'\n"
      "ExecCondition=/bin/sh -c '! ls -Q /sys/kernel/config/target/iscsi 2>&1 | grep -qFf {1}hapair-targets'\n",
      kWrittenByPrepare, folder);
  if (plan_file("keep rtslib's service from starting or removing them", folder + "hapair.conf", drop_in, steps) &&
      ::access("/run/systemd/system", F_OK) == 0)
    steps.push_back({.what = "reload systemd", .command = {"systemctl", "daemon-reload"}});
}

std::expected<void, std::string> run_preparation(const PreparationStep& step) {
  if (step.command.empty()) {
    std::error_code ignored;
    std::filesystem::create_directories(std::filesystem::path(step.file).parent_path(), ignored);
    return replace_file(step.file, step.content, Durability::on_disk, 0644);
  }
  std::vector<std::string> command = step.command;
  command.front() = agent::program_named(step.command.front());
  if (command.front().empty()) return std::unexpected(step.command.front() + " is not installed");
  const agent::ProcessResult result = agent::run_tool(command, std::chrono::minutes(2));
  if (result.succeeded()) return {};
  return std::unexpected(agent::objection_of(result, step.command.front()));
}

}  // namespace

std::expected<void, std::string> carry_out(const PreparationStep& step) {
  const auto done = run_preparation(step);
  if (done) return {};
  return std::unexpected("cannot " + step.what + ": " + done.error() + (step.remedy.empty() ? "" : "; " + step.remedy));
}

std::vector<PreparationStep> pending_preparation(const agent::AgentConfig& config) {
  StackNeeds needs;
  for (const agent::PoolConfig& pool : config.pools) {
    for (const agent::ResourceConfig& resource : pool.resources) add_needs(resource, needs);
  }
  Steps steps;
  plan_modules(needs.modules, steps);
  plan_drbd(config, steps);
  if (!needs.volume_groups.empty() && !agent::program_named("lvm").empty()) {
    const std::string own_id = plan_system_id(steps);
    for (const std::string& group : needs.volume_groups) plan_volume_group(group, own_id, steps);
  }
  if (!needs.zfs_pools.empty()) plan_write_caches(config, steps);
  for (const std::string& pool : needs.zfs_pools) plan_zfs_pool(pool, steps);
  if (!needs.zfs_pools.empty()) plan_zfs_partitions(steps);
  if (!needs.lio_targets.empty()) plan_lio(needs.lio_targets, steps);
  return steps;
}

}  // namespace hapair::cli
