// systemd units, and the agents that have no recipe.
#include <algorithm>
#include <array>
#include <sstream>
#include "agent/base/os/folders.h"
#include "agent/base/os/run_to_end.h"
#include "agent/base/os/text.h"
#include "agent/types/resource_type.h"
#include "ccm/base/shell_quoted.h"

namespace hapair::agent {
namespace {

// See systemd.unit(5), "String escaping".
std::string mount_point_of_unit(std::string_view unit) {
  constexpr int kHexadecimal = 16;
  std::string path = "/";
  for (unit = unit.substr(0, unit.rfind('.')); !unit.empty();) {
    const auto escape = unit.size() >= 4 && unit.starts_with("\\x")
                            ? parse_number<std::uint8_t>(unit.substr(2, 2), kHexadecimal)
                            : std::nullopt;
    const char plain = unit.front() == '-' ? '/' : unit.front();
    path += escape ? static_cast<char>(*escape) : plain;
    unit.remove_prefix(escape ? 4 : 1);
  }
  return path;
}

// Units that set up kernel services, without ".service" or an instance name.
constexpr std::array<std::string_view, 9> kKernelUnits{
    "drbd",   "iscsid",   "mdadm", "nfs-kernel-server", "nfs-server", "nvmet", "rtslib-fb-targetctl",
    "target", "targetcli"};

class SystemdUnit final : public ResourceType {
 public:
  using ResourceType::ResourceType;
  Usages usages(const ResourceConfig& resource) const override {
    return {{Usage::Kind::mount_point, resource.unit.ends_with(".mount") ? mount_point_of_unit(resource.unit) : ""}};
  }
  bool in_kernel(const ResourceConfig& resource) const override {
    return std::ranges::count(kKernelUnits, resource.unit.substr(0, resource.unit.find_first_of(".@"))) > 0;
  }
  CacheRisk cache_risk(const ResourceConfig&, CacheSearch&) const override { return {}; }
  Usages exclusive_names(const ResourceConfig& resource) const override {
    return {{Usage::Kind::node_name, "systemd unit " + resource.unit}};
  }
  // Its probe reports a unit that does not exist.
  void rehearse(const ResourceConfig& resource, Rehearsal& rehearsal) const override {
    const ProcessResult shown = run_attached(
        {"systemctl", "show", "--value", "--property=LoadState", "--", resource.unit}, std::chrono::seconds(20));
    const std::string_view state = trimmed(shown.out);
    if (state == "masked")
      rehearsal.add({true, resource.unit + " is masked", "", "systemctl unmask " + shell_quoted(resource.unit)});
    if (state == "bad-setting" || state == "error")
      rehearsal.add({true, "systemd cannot load " + resource.unit, "correct the unit's file"});
  }
};

class MdArray final : public ResourceType {
 public:
  using ResourceType::ResourceType;
  Usages usages(const ResourceConfig& resource) const override {
    if (resource.agent == "mdraid")
      return {{Usage::Kind::md_array, resource.parameter("md_dev"), resource.parameter("mdadm_conf")}};
    Usages usages;
    std::istringstream arrays(resource.parameter("raiddev"));
    for (std::string array; arrays >> array;) {
      if (array != "auto") usages.push_back({Usage::Kind::md_array, array, resource.parameter("raidconf")});
    }
    return usages;
  }
  bool in_kernel(const ResourceConfig&) const override { return true; }
  CacheRisk cache_risk(const ResourceConfig&, CacheSearch&) const override { return {}; }
  void add_needs(const ResourceConfig& resource, const PoolConfig&, std::set<Need>& needs) const override {
    if (resource.agent == "mdraid" && !resource.parameter("mdadm_conf").contains(':'))
      needs.insert({Need::Kind::md_array, resource.parameter("md_dev"), resource.parameter("mdadm_conf")});
  }
  // The check of its needs examines the members.
  void rehearse(const ResourceConfig&, Rehearsal&) const override {}
};

class EncryptedDevice final : public ResourceType {
 public:
  using ResourceType::ResourceType;

  Usages usages(const ResourceConfig& resource) const override {
    return {{Usage::Kind::device, resource.parameter("encrypted_dev")}};
  }
  Usages provided_storage(const ResourceConfig& resource) const override {
    return {{Usage::Kind::device, "/dev/mapper/" + resource.parameter("crypt_dev")}};
  }
  bool in_kernel(const ResourceConfig&) const override { return true; }
  CacheRisk cache_risk(const ResourceConfig&, CacheSearch&) const override { return {}; }
  void rehearse(const ResourceConfig& resource, Rehearsal& rehearsal) const override {
    const std::string key = resource.parameter("key_file");
    if (program_named("cryptsetup").empty())
      rehearsal.add({true, "cryptsetup is not installed", "", "apt install cryptsetup-bin"});
    if (key.starts_with("/etc/") && !follows_unknown_work(rehearsal.pool, resource) && !path_exists(key))
      rehearsal.add({true, key + " does not exist", "copy it from the other node"});
  }
};

class BlockDeviceCheck final : public ResourceType {
 public:
  using ResourceType::ResourceType;
  Usages usages(const ResourceConfig& resource) const override {
    return {{Usage::Kind::device, resource.parameter("device")}};
  }
  bool in_kernel(const ResourceConfig&) const override { return false; }
  CacheRisk cache_risk(const ResourceConfig&, CacheSearch&) const override { return {}; }
  Usages exclusive_names(const ResourceConfig& resource) const override {
    const std::string device = resource.parameter("device");
    return device.starts_with("/dev/") ? Usages{{Usage::Kind::name, "disk " + device}} : Usages();
  }
  // Its start only reads the device, as the check of its needs does.
  void rehearse(const ResourceConfig&, Rehearsal&) const override {}
};

}  // namespace

Types other_types() {
  static const SystemdUnit kUnit({.name = "systemd:"});
  static const MdArray kMdRaid({.name = "mdraid", .software = {{Need::Kind::program, "mdadm", "mdadm"}}});
  static const MdArray kRaid1({.name = "Raid1"});
  static const BlockDeviceCheck kBlockDevice({.name = "block-device"});
  static const EncryptedDevice kCrypt({.name = "crypt"});
  const auto in_kernel = [](std::string_view name) {
    return PlainType({.name = name}, PlainType::Runs::in_kernel, {});
  };
  static const std::array kInKernel{in_kernel("clvm"), in_kernel("controld"), in_kernel("iscsi"),  in_kernel("o2cb"),
                                    in_kernel("rbd"),  in_kernel("rbd.in"),   in_kernel("vdo-vol")};
  Types types{&kUnit, &kMdRaid, &kRaid1, &kBlockDevice, &kCrypt};
  for (const PlainType& type : kInKernel) types.push_back(&type);
  return types;
}

}  // namespace hapair::agent
