// The preparation and the recipe for LVM.
#include <fmt/core.h>
#include <sys/utsname.h>
#include <unistd.h>
#include "agent/base/os/run_to_end.h"
#include "agent/types/setup/type_setup.h"

namespace hapair::cli {
namespace {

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

class LvmSetup final : public TypeSetup {
 public:
  void prepare(const ccm::PairConfig&, const agent::PoolList& pools, Steps& steps) const override {
    const auto groups = values_in(pools, "vgname", [](const ResourceConfig& each) {
      return each.is("LVM-activate") && each.parameter("vg_access_mode") == "system_id";
    });
    if (groups.empty() || agent::program_named("lvm").empty()) return;
    const std::string own_id = plan_system_id(steps);
    for (const std::string& group : groups) plan_volume_group(group, own_id, steps);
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
