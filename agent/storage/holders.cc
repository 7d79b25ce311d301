#include "agent/storage/holders.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <thread>

#include "agent/storage/disk_layers.h"
#include "agent/storage/holder_names.h"
#include "agent/storage/layer.h"
#include "agent/storage/resolver.h"
#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

constexpr std::chrono::milliseconds kFirstPause(4);
constexpr int kPauses = 9;  // each twice as long as the one before: two seconds in all

using Holder = std::optional<std::string>;

// True for devices that write even if nobody has them open. Multipath maps, partition maps and plain volumes do not.
bool writes_unopened(const BlockDevice& device) {
  if (is_assembled_array(device)) return !device.attribute("md/array_state").starts_with("read");
  const std::string volume = device.volume_name();
  const std::string group = volume.substr(0, volume.find('/') + 1);
  // Thin pools, RAID volumes, caches and snapshots are built on hidden volumes of their group.
  return !volume.empty() && std::ranges::any_of(device.members(), [&group](const BlockDevice& member) {
    return member.volume_name().starts_with(group);
  });
}

std::string node_of(const BlockDevice& device) {
  std::string node = "/dev/" + device.kernel_name();
  return BlockDevice::at(node) == device ? node : device.display_name();
}

// The kernel refuses an exclusive open while the device is mounted in any namespace, or claimed in another way. A
// device that is gone or offline takes no writes.
Holder exclusive_holder(const BlockDevice& device, const std::set<std::string>& points) {
  const std::string node = node_of(device);
  if (BlockDevice::at(node) != device) return mounted_anywhere(device);
  const Fd fd(::open(node.c_str(), O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC));
  if (fd.valid()) return std::nullopt;
  if (errno == EBUSY) return name_exclusive_holder(device, points);
  const bool unknown = errno == EACCES || errno == EPERM || errno == ENOMEM || errno == EMFILE || errno == ENFILE;
  return unknown ? Holder(errno_text(node + " cannot be checked")) : std::nullopt;
}

// A writer that has closed the device leaves its data in the page cache for as long as anything has the device open.
// This sends nothing to a disk without such data. Data that the disk refuses is dropped.
void write_back(const BlockDevice& device) {
  const std::string state = device.attribute("device/state");
  const std::string node = node_of(device);
  const bool reachable = state.empty() || state == "running" || state == "live";
  if (!reachable || BlockDevice::at(node) != device) return;
  const Fd fd(::open(node.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  ::sync_file_range(fd.get(), 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
}

class HolderSearch {
 public:
  Holder run(const std::vector<std::string>& items) {
    for (const std::string& item : items) {
      if (Holder holder = add(item)) return holder;
    }
    if (wanted_.empty()) return std::nullopt;
    for (const BlockDevice& device : resolver_.devices()) {
      if (is_wanted(device, true)) related_.push_back(device);
    }
    for (const BlockDevice& device : related_) {
      if (!is_wanted(device, false) && writes_unopened(device))
        return device.display_name() + " is active on one of its disks";
      if (Holder holder = is_claimed_by_map(device) ? std::nullopt : exclusive_holder(device, points_)) return holder;
    }
    if (Holder holder = find_unclaiming_writer(related_)) return holder;
    std::ranges::for_each(related_, write_back);
    return std::nullopt;
  }

 private:
  Holder add(const std::string& item) {
    if (item.starts_with("id:")) return add_device(BlockDevice::with_id(item.substr(3)));
    const std::optional<Usage> usage = Usage::parse(item);
    if (!usage) return fmt::format("\"{}\" cannot be checked", item);
    if (usage->kind == Usage::Kind::mount_point) points_.insert(resolver_.follow(usage->name).path);
    const StorageLayer* layer = layer_for(usage->kind);
    if (Holder holder = layer == nullptr ? Holder() : layer->holder(usage->name, resolver_)) return holder;
    return add_device(resolver_.device_of(*usage));
  }

  Holder add_device(const std::optional<BlockDevice>& device) {
    if (!device) return std::nullopt;
    const Locations& locations = resolver_.locations_of(*device);
    wanted_.insert(locations.begin(), locations.end());
    return std::nullopt;
  }

  // True for a wanted device or another path to one. With `or_above`, also true for a device that is built on one.
  bool is_wanted(const BlockDevice& device, bool or_above) {
    for (std::string location : resolver_.locations_of(device)) {
      if (wanted_.contains(location)) return true;
      while (or_above && location.contains('/')) {
        location.erase(location.rfind('/'));
        if (wanted_.contains(location)) return true;
      }
    }
    return false;
  }

  // True if a device mapper or md device would make an exclusive open fail. That upper device is checked instead.
  [[nodiscard]] bool is_claimed_by_map(const BlockDevice& device) const {
    const std::optional<BlockDevice> disk = device.whole_disk();
    if (!device.holders().empty() || (disk && !disk->holders().empty())) return true;
    return std::ranges::any_of(related_, [&device](const BlockDevice& other) {
      return other.kernel_name().starts_with(device.kernel_name()) && other.whole_disk() == device &&
             !other.holders().empty();
    });
  }

  Resolver resolver_;
  Locations wanted_;
  std::set<std::string> points_;
  std::vector<BlockDevice> related_;  // the wanted devices, their other paths, and all that is built on them
};

}  // namespace

std::optional<std::string> find_holder(const std::vector<std::string>& items) {
  for (int pauses = 0;; ++pauses) {
    Holder holder = HolderSearch().run(items);
    if (!holder || pauses == kPauses) return holder;
    std::this_thread::sleep_for(kFirstPause * (1 << pauses));
  }
}

}  // namespace hapair::agent
