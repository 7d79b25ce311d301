// /etc/fstab, systemd's mount and swap units, and the node's mounts of a disk that clients get.
#include <fmt/core.h>
#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/files/settings.h"
#include "agent/types/outside/config_lines.h"
#include "agent/types/outside/node_scan.h"
#include "agent/types/pool_usages.h"
#include "agent/types/resource_type.h"
#include "ccm/base/join.h"

namespace hapair::cli::outside {
namespace {

constexpr const char* kFstab = "/etc/fstab";

// A line of fstab, or a unit.
struct MountRule {
  std::string title;
  std::string source;
  std::string target;  // empty for swap
  std::string options;
  bool automatic = false;  // it needs no other unit or command to start it
  Repair repair{};
  Repair manual_only{};  // keeps it, for a pool that starts it as a unit

  [[nodiscard]] bool is_bind() const { return has_option(options, "bind") || has_option(options, "rbind"); }
};

Repair adding_noauto(const ConfigLine& line, std::vector<std::string> fields) {
  constexpr std::size_t kOptionsField = 3;
  fields.resize(std::max(fields.size(), kOptionsField + 1), "defaults");
  std::vector<std::string> options = files::split_trimmed(fields[kOptionsField], ",");
  std::erase_if(options, [](const std::string& option) {
    return option == "auto" || option == "noauto" || option.ends_with("systemd.automount") ||
           option.starts_with("x-systemd.wanted-by=") || option.starts_with("x-systemd.required-by=");
  });
  options.emplace_back("noauto");
  fields[kOptionsField] = joined(options, ",");
  // The new line goes to the end, so that the other edits still find their lines.
  Repair repair = commenting_out(kFstab, line.first, line.last);
  repair.edit = [comment = repair.edit, text = joined(fields, " ")](const std::string& content) {
    return comment(content) + text + "\n";
  };
  return repair;
}

void add_fstab_rules(std::vector<MountRule>& rules) {
  for (const ConfigLine& line : plain_lines(settings_in(kFstab))) {
    const auto fields = files::split_trimmed(line.text, " \t");
    if (fields.size() < 2 || fields[0].starts_with('#')) continue;
    const std::string options = fields.size() > 3 ? fields[3] : "";
    const auto has = [&options](const char* name) { return has_option(options, name); };
    const bool is_swap = !fields[1].starts_with('/') || (fields.size() > 2 && fields[2] == "swap");
    rules.push_back({.title = line_title(kFstab, line),
                     .source = agent::unescaped_field(fields[0]),
                     .target = is_swap ? "" : agent::unescaped_field(fields[1]),
                     .options = options,
                     .automatic = !has("noauto") || options.contains("systemd.automount") ||
                                  has("x-systemd.wanted-by") || has("x-systemd.required-by"),
                     .repair = commenting_out(kFstab, line.first, line.last),
                     .manual_only = adding_noauto(line, fields)});
  }
}

MountRule unit_rule(const std::string& file) {
  const std::filesystem::path path(file);
  std::map<std::string, std::string> last;
  for (auto& [key, value] : unit_settings(path.filename())) last[key] = std::move(value);
  MountRule rule{.title = file, .source = last["What"], .target = last["Where"], .options = last["Options"]};
  for (const std::string& unit : {path.filename().string(), path.stem().string() + ".automount"}) {
    if (units_starting(unit).empty()) continue;
    rule.automatic = true;
    rule.manual_only.before_edit.push_back(disabling_step(unit));
  }
  rule.repair = rule.manual_only;
  const std::string renamed = file + ".before-hapair";
  rule.repair.before_edit.push_back({.what = fmt::format("rename {} to {}", file, renamed),
                                     .command = {"mv", "--backup=numbered", "--", file, renamed}});
  return rule;
}

std::vector<MountRule> mount_rules() {
  std::vector<MountRule> rules;
  add_fstab_rules(rules);
  for (const char* folder : {"/etc/systemd/system", "/usr/local/lib/systemd/system"}) {
    for (const std::string& name : names_in(folder)) {
      if (name.ends_with(".mount") || name.ends_with(".swap"))
        rules.push_back(unit_rule(fmt::format("{}/{}", folder, name)));
    }
  }
  return rules;
}

std::vector<std::string> active_swap() {
  std::vector<std::string> paths;
  for (const ConfigLine& line : plain_lines(settings_in("/proc/swaps"))) {
    if (line.text.starts_with('/'))
      paths.push_back(agent::unescaped_field(line.text.substr(0, line.text.find_first_of(" \t"))));
  }
  return paths;
}

const agent::MountEntry* real_mount_at(NodeScan& scan, const std::string& point) {
  const agent::MountEntry* mount = point.empty() ? nullptr : scan.resolver().mount_at(point);
  return mount != nullptr && mount->type != "autofs" ? mount : nullptr;
}

Owner owner_of_path(NodeScan& scan, const std::string& source, bool is_folder) {
  const Owner owner = is_folder ? Owner() : scan.owner_of_source(source);
  return owner || !source.starts_with('/') || source.starts_with("/dev/") ? owner : scan.owner_of_folder(source);
}

// An overlay names its folders in the options. A FUSE file system has them as its source: TYPE#/one:/other.
Owner owner_of_sources(NodeScan& scan, const MountRule& rule) {
  for (const std::string& option : files::split_trimmed(rule.options, ",")) {
    if (!option.starts_with("lowerdir=") && !option.starts_with("upperdir=")) continue;
    for (const std::string& folder : files::split_trimmed(option.substr(option.find('=') + 1), ":")) {
      if (const Owner owner = owner_of_path(scan, agent::unescaped_field(folder), true)) return owner;
    }
  }
  if (const Owner owner = owner_of_path(scan, rule.source, rule.is_bind())) return owner;
  const std::string folders = rule.source.substr(rule.source.find('#') + 1);
  for (const std::string& folder : files::split_trimmed(folders.starts_with('/') ? folders : "", ":")) {
    if (const Owner owner = owner_of_path(scan, folder.substr(0, folder.find('=')), true)) return owner;
  }
  return std::nullopt;
}

// The pool's mount would hide it, and it would not follow the pool to the partner.
void judge_mount_below(NodeScan& scan, const MountRule& rule) {
  if (!rule.automatic || !rule.target.starts_with('/')) return;
  const Owner owner =
      scan.owner_of_folder(std::filesystem::path(scan.resolver().follow(rule.target).path).parent_path());
  if (!owner) return;
  scan.report(
      {.resource = *owner,
       .text = fmt::format("{} mounts {} on {}, inside the pool's folder, and that mount does not move with the pool",
                           rule.title, rule.source, rule.target),
       .manual_remedy = "add that file system to the pool, or mount it elsewhere"});
}

// A mount that is in use may hold the node's own data, so only the user ends it.
std::string remedy_while_in_use(NodeScan& scan, const MountRule& rule, agent::ResourceId owner, bool is_own_mount) {
  const std::string start = "if the pool's storage and folder are the right ones, ";
  if (rule.target.empty()) {
    const bool active = std::ranges::any_of(active_swap(), [&](const std::string& path) {
      const Owner user = owner_of_path(scan, path, false);
      return user && user->pool == owner.pool;
    });
    return active ? start + "turn that swap off, and then run: hapair prepare" : "";
  }
  const agent::MountEntry* mount = real_mount_at(scan, rule.target);
  if (mount == nullptr || is_own_mount || scan.is_started(*mount)) return {};
  return start + "unmount " + rule.target + ", and then run: hapair prepare";
}

// The mount that the rule has made, if it shows the storage of this pool in a place that the pool takes over.
bool is_pools_mount(NodeScan& scan, const MountRule& rule, const Owner& by_point, agent::PoolIndex pool) {
  if (by_point && !scan.resource(*by_point).unit.empty()) return true;
  const agent::MountEntry* mount = by_point || rule.is_bind() ? real_mount_at(scan, rule.target) : nullptr;
  const Owner mounted = mount == nullptr ? Owner() : scan.owner_of_mount(*mount);
  return mounted && mounted->pool == pool;
}

// A line with noauto counts too, because every unit that needs a path below it would start it.
void judge_mount_rule(NodeScan& scan, const MountRule& rule) {
  const Owner by_point = rule.target.empty() ? Owner() : scan.owner_of_mount_point(rule.target);
  const Owner by_source = owner_of_sources(scan, rule);
  const Owner owner = by_point ? by_point : by_source;
  const bool is_resource = by_point && !scan.resource(*by_point).unit.empty();
  if (!owner) return judge_mount_below(scan, rule);
  if (!rule.automatic && (is_resource || !by_source)) return;
  if (by_source && rule.is_bind() && !rule.target.empty()) scan.add_alias(*by_source, rule.target);
  const bool is_own_mount = is_pools_mount(scan, rule, by_point, owner->pool);
  Finding finding{.resource = *owner,
                  .text = rule.target.empty() ? fmt::format("{} would use the pool's storage as swap", rule.title)
                                              : fmt::format("{} can mount {} on {} without hapair", rule.title,
                                                            rule.source, rule.target),
                  .repair = is_resource ? rule.manual_only : rule.repair,
                  .manual_remedy = remedy_while_in_use(scan, rule, *owner, is_own_mount),
                  .stage = Stage::mounts};
  const agent::MountEntry* mount = real_mount_at(scan, rule.target);
  if (mount != nullptr && is_own_mount && !scan.is_started(*mount)) {
    finding.repair.unmounts.push_back(
        {.what = "unmount " + mount->point,
         .command = {"umount", "--", mount->point},
         .remedy = "stop whatever uses it, also this node's NFS server and Samba, and repeat the command"});
  }
  scan.report(std::move(finding));
}

// An automount point outlives its line. Removing it also removes what is mounted on it.
void scan_automount_points(NodeScan& scan) {
  for (const agent::MountEntry& mount : scan.resolver().mounts()) {
    const Owner owner = mount.type == "autofs" ? scan.owner_of_mount_point(mount.point) : Owner();
    if (!owner) continue;
    Finding finding{*owner, mount.point + " is an automount point, so any access mounts it without hapair"};
    finding.stage = Stage::mounts;
    const agent::MountEntry* above = real_mount_at(scan, mount.point);
    if (mount.source != "systemd-1")
      finding.manual_remedy = "remove it from the automounter's map, and reload that";
    else if (above != nullptr)
      finding.manual_remedy = scan.is_started(*above) ? "move the pool to the partner, and then run: hapair prepare"
                                                      : "unmount it, and then run: hapair prepare";
    finding.repair.before_edit.push_back(
        {.what = "stop the automount of " + mount.point,
         .command = {"sh", "-c", R"sh(systemctl stop -- "$(systemd-escape --path --suffix=automount -- "$0")")sh",
                     mount.point}});
    scan.report(std::move(finding));
  }
}

struct UsedDisk {
  agent::BlockDevice device;
  std::string use;
};

// Without the pools' own mounts.
std::vector<UsedDisk> disks_used_by_node(NodeScan& scan) {
  std::vector<UsedDisk> used;
  std::set<std::string> seen;
  for (const agent::MountEntry& mount : scan.resolver().mounts()) {
    const auto device = seen.insert(mount.number).second ? mount.device() : std::nullopt;
    if (device && !scan.owner_of_mount_point(mount.point)) used.push_back({*device, "mounted at " + mount.point});
  }
  for (const std::string& path : active_swap()) {
    if (const auto device = scan.resolver().device_of({agent::Usage::Kind::device, path}))
      used.push_back({*device, "used as swap"});
  }
  return used;
}

// The kernel's NVMe target does not claim its disks, so it would serve one that is mounted.
void scan_offered_disks(NodeScan& scan) {
  const std::vector<UsedDisk> used = disks_used_by_node(scan);
  for (const agent::ResourceId id : scan.resources()) {
    for (const agent::Usage& offered : agent::namesake_of(scan.resource(id)).served_storage(scan.resource(id))) {
      if (offered.kind != agent::Usage::Kind::device) continue;
      const agent::Locations locations = scan.resolver().locations_of(offered);
      const auto disk = std::ranges::find_if(used, [&](const UsedDisk& each) {
        return agent::overlap(locations, scan.resolver().locations_of(each.device));
      });
      if (disk == used.end()) continue;
      scan.report({.resource = id,
                   .text = fmt::format("clients would get {}, but {} is {} on this node", offered.name,
                                       disk->device.display_name(), disk->use),
                   .manual_remedy = "name another disk, or end that use"});
    }
  }
}

}  // namespace

void scan_mounts(NodeScan& scan) {
  for (const MountRule& rule : mount_rules()) judge_mount_rule(scan, rule);
  scan_automount_points(scan);
  scan_offered_disks(scan);
}

}  // namespace hapair::cli::outside
