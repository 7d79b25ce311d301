#include "agent/storage/disk_layers.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include "agent/base/os/folders.h"

namespace hapair::agent {
namespace {

bool is_multipath_map(const BlockDevice& device) { return device.attribute("dm/uuid").starts_with("mpath-"); }

}  // namespace

bool is_scsi_disk(const BlockDevice& device) {
  if (!is_multipath_map(device))
    return device.attribute("device/type") == "0" && !device.attribute("device/scsi_level").empty();
  return std::ranges::all_of(device.members(), is_scsi_disk);
}

// With the kernel's own multipathing, the namespace belongs to a subsystem, and otherwise to one controller.
std::set<std::string> nvme_host_ids(const BlockDevice& device) {
  std::set<std::string> ids;
  if (!device.kernel_name().starts_with("nvme") || device.attribute("nsid").empty()) return ids;
  const std::string parent = "/sys/block/" + device.kernel_name() + "/device/";
  for (const char* pattern : {"hostid", "nvme*/hostid"}) {
    for (const std::string& file : paths_matching(parent + pattern)) ids.insert(value_in(file));
  }
  ids.erase("");
  return ids;
}

bool is_assembled_array(const BlockDevice& device) {
  const std::string state = device.attribute("md/array_state");
  return !state.empty() && state != "clear" && state != "inactive";
}

bool accepts_commands(const BlockDevice& device) {
  const std::string state = device.attribute("device/state");
  return state.empty() || state == "running";
}

std::optional<BlockDevice> multipath_map_of(const BlockDevice& device) {
  const std::vector<BlockDevice> holders = device.holders();
  const auto map = std::ranges::find_if(holders, is_multipath_map);
  return map == holders.end() ? std::nullopt : std::optional(*map);
}

std::string claim_problem(const BlockDevice& device, const std::vector<BlockDevice>& harmless) {
  for (const BlockDevice& claimed : {device, device.whole_disk().value_or(device)}) {
    for (const BlockDevice& holder : claimed.holders()) {
      if (std::ranges::count(harmless, holder) == 0)
        return holder.display_name() + " has claimed " + claimed.display_name() +
               "; remove that map, or name it in the configuration";
    }
  }
  return {};
}

std::optional<BlockDevice> partitioned_disk(const BlockDevice& device) {
  if (!device.attribute("dm/uuid").starts_with("part")) return device.whole_disk();
  const std::vector<BlockDevice> members = device.members();
  return members.empty() ? std::nullopt : std::optional(members.front());
}

std::vector<BlockDevice> partitions_of(const BlockDevice& disk) {
  std::vector<BlockDevice> devices = BlockDevice::all();
  std::erase_if(devices, [&disk](const BlockDevice& device) { return partitioned_disk(device) != disk; });
  return devices;
}

bool is_zfs_filler(const BlockDevice& partition) {
  const bool ninth = partition.attribute("partition") == "9" || partition.attribute("dm/uuid").starts_with("part9-");
  const std::string sectors = partition.attribute("size");
  return ninth && (sectors == "16384" || sectors == "131072");  // 16384 blocks of 512 or 4096 bytes
}

std::string shared_identity(const BlockDevice& device) {
  const std::string map = device.attribute("dm/uuid");
  if (const std::optional<BlockDevice> disk = partitioned_disk(device)) {
    const std::string whole = shared_identity(*disk);
    const std::string part = map.empty() ? "part" + device.attribute("partition") : map.substr(0, map.find('-'));
    return whole.empty() ? "" : whole + "-" + part;
  }
  // A path that is being removed has no ID any more.
  for (const BlockDevice& path : map.starts_with("mpath-") ? device.members() : std::vector<BlockDevice>()) {
    if (std::string identity = shared_identity(path); !identity.empty()) return identity;
  }
  constexpr std::array<std::pair<const char*, const char*>, 6> kSources{{{"volume", "dm/uuid"},
                                                                         {"array", "md/uuid"},
                                                                         {"wwid", "wwid"},
                                                                         {"wwid", "device/wwid"},
                                                                         {"serial", "serial"},
                                                                         {"file", "loop/backing_file"}}};
  for (const auto& [kind, attribute] : kSources) {
    std::string value = device.attribute(attribute);
    // An emulator derives a T10 name from the settings of each machine.
    if (value.empty() || value.starts_with("t10.") || (value == map && !map.starts_with("LVM-"))) continue;
    std::ranges::replace(value, ':', '_');
    return kind + ("=" + value);
  }
  return {};
}

bool are_other_disks(const std::string& one, const std::string& other) {
  return !one.empty() && one != other && other.starts_with(one.substr(0, one.find('=') + 1));
}

std::string lasting_name(const BlockDevice& disk) {
  constexpr std::array<std::string_view, 3> kUnique{"dm-uuid-mpath-", "wwn-", "scsi-"};
  for (const std::string& name : names_in("/dev/disk/by-id")) {
    const bool unique = std::ranges::any_of(kUnique, [&name](std::string_view form) { return name.starts_with(form); });
    if (unique && BlockDevice::at("/dev/disk/by-id/" + name) == disk) return "/dev/disk/by-id/" + name;
  }
  return disk.display_name();
}

}  // namespace hapair::agent
