#include "agent/storage/identification.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/base/os/folders.h"
#include "agent/base/os/printable.h"
#include "agent/base/os/run_to_end.h"
#include "agent/base/os/text.h"
#include "agent/storage/disk_layers.h"
#include "agent/storage/layer.h"
#include "agent/storage/superblock.h"

namespace hapair::agent {
namespace {

constexpr Duration kIdentifyToolTimeout = std::chrono::seconds(30);

// A long identity keeps its start, which has its kind, and ends in a hash of the whole.
void fit_identity(std::string& identity, std::size_t most_bytes) {
  if (identity.size() <= most_bytes) return;
  const std::string hash = fmt::format("#{:016x}", storage_key(identity));
  identity = identity.substr(0, most_bytes - hash.size()) + hash;
}

std::string device_of_mount_unit(const std::string& unit) {
  return std::string(
      trimmed(run_attached({"systemctl", "show", "--value", "--property=What", "--", unit}, kIdentifyToolTimeout).out));
}

// The name of a file system on several disks may lead to any of them, so it counts as a layer.
StorageIdentity with_file_system(StoragePart part, const std::string& path) {
  const Superblock found = read_superblock(path);
  const bool has_members = !found.member_uuid.empty();
  part.content = has_members ? found.member_uuid : found.uuid;
  return {.layer = has_members ? found.uuid : "", .parts = {std::move(part)}};
}

std::optional<StorageIdentity> identify_mounted(const std::string& mount_point) {
  Resolver resolver;
  const MountEntry* mount = resolver.mount_at(mount_point);
  const std::optional<BlockDevice> device = mount == nullptr ? std::nullopt : mount->device();
  if (!device) return std::nullopt;
  StorageIdentity identity = with_file_system(part_on(*device, ""), device->display_name());
  identity.mounted = true;
  for (const std::string& member : paths_matching("/sys/fs/btrfs/" + identity.layer + "/devices/*/dev")) {
    if (const auto disk = BlockDevice::with_number(BlockDevice::number_in(value_in(member))))
      identity.parts.push_back(part_on(*disk, read_superblock(disk->display_name()).member_uuid));
  }
  return identity;
}

std::optional<StorageIdentity> identify_disk(const StorageSource& source, bool served) {
  const bool mounts = !source.mount_point.empty();
  if (auto mounted = served && mounts ? identify_mounted(source.mount_point) : std::nullopt) return mounted;
  const bool by_unit = source.usage.kind == Usage::Kind::mount_point;
  const std::string path = device_behind_tag(by_unit ? device_of_mount_unit(source.detail) : source.usage.name);
  const std::optional<BlockDevice> device = BlockDevice::at(path);
  if (device && !mounts) return StorageIdentity{.parts = {part_on(*device, "")}};
  if (device) return with_file_system(part_on(*device, ""), path);
  if (!mounts || !path.starts_with('/')) return std::nullopt;
  StorageIdentity image = with_file_system({}, path);
  return filter_bits(image) == 0 ? std::nullopt : std::optional(std::move(image));
}

}  // namespace

StoragePart part_on(const BlockDevice& device, std::string content) {
  return {printable_line(shared_identity(device)), std::move(content)};
}

std::optional<StorageIdentity> identify_storage(const StorageSource& source, bool served) {
  const StorageLayer* layer = layer_for(source.usage.kind);
  std::optional<StorageIdentity> identity =
      layer == nullptr ? identify_disk(source, served)
                       : layer->identify({source.usage.name, source.detail, kIdentifyToolTimeout, DiskScope::all});
  if (!identity || identity->parts.empty()) return std::nullopt;
  fit_identity(identity->layer, kMaxIdentityBytes);
  for (StoragePart& part : identity->parts) {
    fit_identity(part.disk, kMaxDiskIdentityBytes);
    fit_identity(part.content, kMaxIdentityBytes);
  }
  std::ranges::sort(identity->parts);
  identity->parts.erase(std::ranges::unique(identity->parts).begin(), identity->parts.end());
  identity->parts.resize(std::min(identity->parts.size(), kMaxStorageParts));
  return identity;
}

}  // namespace hapair::agent
