// The preparation and the recipe for LVM.
#include <fmt/core.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <algorithm>
#include <sstream>
#include "agent/base/os/folders.h"
#include "agent/base/os/run_to_end.h"
#include "agent/types/drbd/drbd_config.h"
#include "agent/types/files/settings.h"
#include "agent/types/lvm/lvm_command.h"
#include "agent/types/lvm/lvm_growth.h"
#include "agent/types/lvm/lvm_settings.h"
#include "agent/types/pool_usages.h"
#include "agent/types/setup/type_setup.h"

namespace hapair::cli {
namespace {

using agent::kLvmFilterMark;
using agent::kLvmLocalSettings;

bool is_volume_group(const ResourceConfig& resource) { return resource.is("LVM-activate"); }

// LVM would find the group twice, and could write to the disk behind DRBD's back. Empty without such a pool.
std::string filter_of(const agent::PoolList& pools) {
  std::string patterns;
  for (const PoolConfig& pool : pools) {
    const auto drbd = agent::drbd_of(pool);
    if (!drbd || drbd->disk.empty() || std::ranges::none_of(pool.resources, is_volume_group)) continue;
    std::string literal;
    for (const char letter : drbd->disk)
      literal += letter == '.' || letter == '+' ? fmt::format("[{}]", letter) : std::string(1, letter);
    append_item(patterns, "\"r|^" + literal + "$|\"");
  }
  if (patterns.empty()) return {};
  if (const std::string main = agent::main_filter(); !main.empty()) append_item(patterns, main);
  return fmt::format("devices {{ global_filter = [{}] }}{}\n", patterns, kLvmFilterMark);
}

// A filter that the administrator had first is left in force. `hapair check` says what to add to it.
bool has_foreign_filter() {
  return !settings_in(kLvmLocalSettings).contains(kLvmFilterMark) &&
         answer_of({"lvm", "lvmconfig", "devices/global_filter"}).has_value();
}

// Returns the file's content after the steps have run.
std::string plan_filter(const std::string& filter, Steps& steps) {
  std::string content = settings_in(kLvmLocalSettings);
  if (filter.empty() ? !content.contains(kLvmFilterMark) : content.contains(filter) || has_foreign_filter())
    return content;
  std::istringstream lines(std::exchange(content, {}));
  for (std::string line; std::getline(lines, line);) {
    if (!line.ends_with(kLvmFilterMark)) content += line + "\n";
  }
  content += filter;
  steps.push_back({.what = fmt::format("update the disks below DRBD that LVM ignores ({})", kLvmLocalSettings),
                   .file = kLvmLocalSettings,
                   .content = content,
                   .urgent = true});
  return content;
}

// Returns the LVM system ID that this node will have after the steps have run.
std::string plan_system_id(const std::string& settings, Steps& steps) {
  const std::string source = answer_of({"lvm", "lvmconfig", "global/system_id_source"}).value_or("");
  if (!source.empty() && !source.ends_with("\"none\"")) {
    const std::string shown = answer_of({"lvm", "systemid"}).value_or("");
    return shown.substr(shown.find(':') + 1);
  }
  const std::string file = kLvmLocalSettings;
  steps.push_back(
      {.what = "make the host name this node's LVM system ID (" + file + ")",
       .file = file,
       .content = fmt::format("{}\n{}global {{\n\tsystem_id_source = \"uname\"\n}}\n", settings, kWrittenByPrepare),
       .urgent = true});
  utsname names{};
  ::uname(&names);
  return names.nodename;
}

// Deactivates the group here, unless it has this node's system ID: then it may be in service. The same holds for a
// group that a running resource has activated under the partner's ID, because a disk is missing.
void plan_volume_group(const std::string& group, const std::string& own_id, Steps& steps) {
  const auto report = [&group](const char* command, const char* field) {
    return answer_of(agent::lvm_command({command, "--foreign", "--noheadings", "-o", field, "--", group}));
  };
  const auto owner = report("vgs", "systemid");
  if (!owner) return;
  const bool own = *owner == own_id;
  const bool in_service = own || ::access(("/run/hapair-lvm/" + group).c_str(), F_OK) == 0;
  if (!in_service && report("lvs", "lv_active").value_or("").contains("active")) {
    steps.push_back({.what = "deactivate the volume group " + group + " on this node",
                     .command = agent::lvm_command({"vgchange", "--activate", "n", "--", group}),
                     .remedy = "unmount its volumes, and remove them from /etc/fstab",
                     .urgent = true});
  }
  if (owner->empty() || (own && report("vgs", "autoactivation") == "enabled")) {
    steps.push_back({.what = "keep the volume group " + group + " from being activated at boot",
                     .command = agent::lvm_command({"vgchange", "--setautoactivation", "n", "--", group}),
                     .urgent = own});
  }
  if (!owner->empty()) return;
  steps.push_back({.what = "give the volume group " + group + " a system ID",
                   .command = agent::lvm_command({"vgchange", "--yes", "--systemid", own_id, "--", group}),
                   .urgent = true});
}

// LVM itself says whether the administrator's filter hides the disk.
void check_filter(Review& review) {
  const auto drbd = agent::drbd_of(*review.pool);
  if (!drbd || drbd->disk.empty() || ::access(drbd->disk.c_str(), F_OK) != 0) return;
  const bool merged = settings_in(kLvmLocalSettings).contains(drbd->disk + "$|") && !agent::main_filter().empty();
  if (!merged && !has_foreign_filter()) return;
  const std::string said =
      agent::run_tool(agent::lvm_command({"pvs", "--readonly", "--", drbd->disk}), std::chrono::seconds(30)).err;
  if (said.contains("filter")) return;
  review.problem(
      "", fmt::format("LVM could write to {0} behind DRBD's back; put \"r|^{0}$|\" first in its global_filter, and "
                      "let no pattern accept that disk under another name",
                      drbd->disk));
}

// Only a list of volumes shows that one is missing. The group may not be visible here, or be new.
void check_volumes_exist(const std::string& group, Review& review) {
  if (agent::drbd_of(*review.pool) && !path_exists("/dev/" + group)) return;
  const agent::ProcessResult listed = agent::run_tool(
      agent::lvm_command({"lvs", "--foreign", "--readonly", "--noheadings", "-o", "lv_path", "--", group}),
      std::chrono::seconds(30));
  const std::vector<std::string> volumes = files::split_trimmed(listed.out, "\n");
  const std::string folder = "/dev/" + group + "/";
  if (!listed.succeeded() || !listed.out.contains(folder)) return;
  for (const agent::Usage& usage : agent::usages_in({*review.pool})) {
    if (usage.name.starts_with(folder) && std::ranges::count(volumes, usage.name) == 0)
      review.problem("", fmt::format("{} does not exist; correct the name, or create the volume", usage.name));
  }
}

class LvmSetup final : public TypeSetup {
 public:
  void check(const ResourceConfig& resource, Review& review) const override {
    if (!is_volume_group(resource)) return;
    const std::string group = resource.parameter("vgname");
    if (!group.empty() && !is_volume_name(group))
      return review.problem("vgname", not_allowed(group, "the name of a volume group, such as vg0"));
    if (!review.on_node() || ::geteuid() != 0 || agent::program_named("lvm").empty()) return;
    check_filter(review);
    check_volumes_exist(group, review);
  }

  void prepare(const ccm::PairConfig&, const agent::PoolList& pools, Steps& steps) const override {
    const auto groups = values_in(pools, "vgname", [](const ResourceConfig& each) {
      return each.is("LVM-activate") && each.parameter("vg_access_mode") == "system_id";
    });
    if (groups.empty() || agent::program_named("lvm").empty()) return;
    const std::string filter = filter_of(pools);
    const std::string own_id =
        plan_system_id(filter.empty() ? settings_in(kLvmLocalSettings) : plan_filter(filter, steps), steps);
    for (const std::string& group : groups) plan_volume_group(group, own_id, steps);
  }

  void clean_up(const agent::PoolList& pools, Steps& steps) const override {
    if (filter_of(pools).empty()) plan_filter("", steps);
  }

  void create_storage(const ResourceConfig& resource, NewStorage& storage) const override {
    if (!is_volume_group(resource)) return;
    const std::string group = resource.parameter("vgname");
    storage.commands.push_back(agent::lvm_command({"vgcreate", "--setautoactivation", "n", "--", group, storage.disk}));
    storage.closing = agent::lvm_command({"vgchange", "--activate", "n", "--", group});
    for (const auto& [name, mib] : storage.add_volumes_in("/dev/" + group + "/", storage.bytes >> 20U)) {
      storage.commands.push_back(
          agent::lvm_command({"lvcreate", "--yes", "--size", fmt::format("{}m", mib), "--name", name, "--", group}));
    }
  }

  Checked grow(const ResourceConfig& resource, Growth& growth) const override {
    return resource.is("LVM-activate") ? grow_volume_group(resource.parameter("vgname"), growth) : Checked();
  }

  void add_resources(Recipe& recipe) const override {
    if (recipe.pool.lvm.empty()) return;
    recipe.add("lvm", "ocf:hapair:LVM-activate",
               {{"vgname", in_json(recipe.pool.storage().name)}, {"vg_access_mode", "\"system_id\""}});
  }
};

}  // namespace

const TypeSetup& lvm_setup() {
  static const LvmSetup kSetup;
  return kSetup;
}

}  // namespace hapair::cli
