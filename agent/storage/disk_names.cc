#include "agent/storage/disk_names.h"

#include <fnmatch.h>
#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>
#include <string_view>
#include "agent/base/os/folders.h"
#include "agent/storage/disk_layers.h"

namespace hapair::agent {
namespace {

// A path is named by its multipath map, and so is a partition of it. Nothing if the map lacks that partition.
std::optional<BlockDevice> through_multipath(const BlockDevice& device) {
  const std::optional<BlockDevice> whole = device.whole_disk();
  std::optional<BlockDevice> map = multipath_map_of(whole.value_or(device));
  if (!map) return device;
  if (!whole) return map;
  for (const BlockDevice& partition : partitions_of(*map)) {
    if (partition.attribute("dm/uuid").starts_with("part" + device.attribute("partition") + "-")) return partition;
  }
  return std::nullopt;
}

// Other characters would need quotes in lists of disks and in generated files.
bool is_plain_link_name(std::string_view name) {
  return name.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._:+-") ==
         std::string_view::npos;
}

// Empty if udev has made no such link.
std::string lasting_link(const BlockDevice& device) {
  // Names that the disk itself reports come first, because both nodes get the same ones.
  constexpr std::array<std::string_view, 14> kPreferred{
      "by-id/dm-uuid-mpath-", "by-id/dm-uuid-part", "by-id/wwn-",  "by-id/nvme-eui.", "by-id/nvme-uuid.",
      "by-id/scsi-3",         "by-id/scsi-",        "by-id/nvme-", "by-id/virtio-",   "by-id/ata-",
      "by-id/mmc-",           "by-id/pmem-",        "by-id/usb-",  "by-partuuid/"};
  for (const std::string_view form : kPreferred) {
    const std::size_t name_begins = form.find('/') + 1;
    const std::string folder = "/dev/disk/" + std::string(form.substr(0, name_begins));
    for (const std::string& name : names_in(folder)) {
      if (name.starts_with(form.substr(name_begins)) && is_plain_link_name(name) &&
          BlockDevice::at(folder + name) == device)
        return folder + name;
    }
  }
  return {};
}

}  // namespace

bool is_kernel_name(const std::string& path) {
  constexpr std::array kPatterns{"/dev/@(sd|vd|xvd|hd)+([a-z])*([0-9])",
                                 "/dev/@(nvme+([0-9])n|mmcblk|pmem|zd|dm-)+([0-9])?(p+([0-9]))",
                                 "/dev/block/+([0-9]):+([0-9])", "/dev/disk/by-diskseq/*"};
  const std::string normal = std::filesystem::path(path).lexically_normal();
  return std::ranges::any_of(
      kPatterns, [&normal](const char* pattern) { return ::fnmatch(pattern, normal.c_str(), FNM_EXTMATCH) == 0; });
}

std::string lasting_path(const std::string& path) {
  const std::optional<BlockDevice> named = is_kernel_name(path) ? BlockDevice::at(path) : std::nullopt;
  const std::optional<BlockDevice> device = named ? through_multipath(*named) : std::nullopt;
  if (!device) return path;
  if (const std::string volume = device->volume_name(); !volume.empty()) return "/dev/" + volume;
  if (std::string link = lasting_link(*device); !link.empty()) return link;
  return device->attribute("dm/name").empty() ? path : device->display_name();
}

}  // namespace hapair::agent
