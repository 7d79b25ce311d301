#include "agent/storage/pool_disks.h"

#include <algorithm>
#include <optional>

#include "agent/storage/disk_layers.h"
#include "agent/storage/layer.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

class DiskCollector {
 public:
  explicit DiskCollector(const std::vector<std::string>& storage) : storage_(storage) {}

  void add(const Members& members) {
    note(members.gap);
    for (const BlockDevice& device : members.devices) add(device);
  }

  void add(const BlockDevice& device) {
    if (const std::string volume = device.volume_name(); !volume.empty()) {
      if (std::ranges::count(storage_, "lvm:" + volume.substr(0, volume.find('/'))) == 0)
        note("the pool uses the volume " + volume + ", but does not activate its whole group");
      return;
    }
    const std::optional<BlockDevice> partitioned = partitioned_disk(device);
    const BlockDevice whole = partitioned.value_or(device);
    if (is_volume_of_a_layer(whole)) return;
    if (is_reservable_disk(whole)) {
      used_.push_back(device);
      const BlockDevice disk = multipath_map_of(whole).value_or(whole);
      if (std::ranges::count(disks_, disk) == 0) disks_.push_back(disk);
      return;
    }
    if (partitioned && !uses_all_of(whole, device)) return note(shared(whole));
    const std::vector<BlockDevice> members = whole.members();
    if (members.empty()) note(whole.display_name() + " is not a SCSI disk");
    for (const BlockDevice& member : members) add(member);
  }

  PoolDisks result() {
    PoolDisks found;
    for (const BlockDevice& disk : disks_) {
      const bool directly = std::ranges::count(used_, disk) > 0;
      if (directly || uses_all_of(disk, disk)) {
        found.disks.push_back(lasting_name(disk));
      } else {
        note(shared(disk));
      }
    }
    if (found.disks.empty() && gap_.empty()) note("none of the pool's disks exists on this node");
    found.gap = gap_;
    return found;
  }

 private:
  static std::string shared(const BlockDevice& disk) {
    return disk.display_name() + " also has partitions that the pool does not use";
  }

  [[nodiscard]] bool is_volume_of_a_layer(const BlockDevice& device) const {
    return std::ranges::any_of(storage_, [&device](const std::string& item) {
      const StorageLayer* layer = layer_named(item);
      return layer != nullptr && !layer->traits.volume_name.empty() &&
             device.kernel_name().starts_with(layer->traits.volume_name);
    });
  }

  [[nodiscard]] bool uses_all_of(const BlockDevice& disk, const BlockDevice& also) const {
    return std::ranges::all_of(partitions_of(disk), [&](const BlockDevice& partition) {
      return partition == also || std::ranges::count(used_, partition) > 0 || is_zfs_filler(partition);
    });
  }

  void note(const std::string& gap) {
    if (!gap.empty() && !gap_.contains(gap)) append_item(gap_, gap, "; ");
  }

  const std::vector<std::string>& storage_;
  std::vector<BlockDevice> used_;  // SCSI disks and their partitions
  std::vector<BlockDevice> disks_;
  std::string gap_;
};

}  // namespace

// A missing device is skipped. Either the pool has yet to activate it, or the pool cannot start on this node anyway.
PoolDisks find_pool_disks(const std::vector<std::string>& storage, Duration wait_limit) {
  DiskCollector collector(storage);
  for (const std::string& item : storage) {
    const std::string name = item.substr(item.find(':') + 1);
    if (const StorageLayer* layer = layer_named(item)) {
      const std::size_t end = std::min(name.find(' '), name.size());
      collector.add(layer->members({name.substr(0, end), name.substr(std::min(end + 1, name.size())), wait_limit}));
    } else if (const auto device = BlockDevice::at(name)) {
      collector.add(*device);
    }
  }
  return collector.result();
}

bool same_device(const std::string& one, const std::string& other) {
  const std::optional<BlockDevice> device = BlockDevice::at(one);
  return one == other || (device && device == BlockDevice::at(other));
}

}  // namespace hapair::agent
