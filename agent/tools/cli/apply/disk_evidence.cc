#include "agent/tools/cli/apply/disk_evidence.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <linux/loop.h>
#include <sys/ioctl.h>
#include <algorithm>
#include <chrono>
#include <fstream>
#include <iterator>
#include "agent/storage/disk_layers.h"
#include "agent/storage/layer.h"
#include "agent/types/needs.h"
#include "agent/types/pool_usages.h"
#include "ccm/base/fd.h"

namespace hapair::cli {
namespace {

// Unlike the boot ID, a container cannot have its own.
std::string kernel_boot_time() {
  std::ifstream statistics("/proc/stat");
  std::string line;
  while (std::getline(statistics, line) && !line.starts_with("btime ")) {
  }
  return line;
}

// Two machines can each have a file of one name, so a loop device is shared only by nodes on one kernel.
std::string loop_file_id(const agent::BlockDevice& disk) {
  const Fd loop(::open(disk.display_name().c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  loop_info64 info{};
  if (!loop.valid() || ::ioctl(loop.get(), LOOP_GET_STATUS64, &info) != 0) return {};
  return fmt::format("file={}/{}/{}+{}", kernel_boot_time(), std::uint64_t{info.lo_device},
                     std::uint64_t{info.lo_inode}, std::uint64_t{info.lo_offset});
}

// From the SCSI page "unit serial number". Emulators give the ATA disks of every machine the same ones.
std::string scsi_serial_id(const agent::BlockDevice& disk) {
  constexpr std::size_t kHeaderBytes = 4;
  const std::string vendor = disk.attribute("device/vendor");
  const std::string page = read_file("/sys/class/block/" + disk.kernel_name() + "/device/vpd_pg80", 4096).value_or("");
  std::string serial = page.substr(std::min(kHeaderBytes, page.size()));
  std::erase_if(serial, [](char c) { return c <= ' ' || c > '~'; });
  return serial.empty() || vendor == "ATA" ? "" : fmt::format("unit={}/{}", vendor, serial);
}

// An ID for each disk below `device`, which is empty if that disk has none. Nothing that is stored on a disk counts,
// because a copy has it too.
void add_hardware_ids(const agent::BlockDevice& device, std::set<std::string>& ids) {
  const agent::BlockDevice disk = device.whole_disk().value_or(device);
  const std::vector<agent::BlockDevice> members = disk.members();
  // The members of an NVMe namespace with several paths are hidden devices.
  if (!members.empty() && disk.attribute("wwid").empty()) {
    for (const agent::BlockDevice& member : members) add_hardware_ids(member, ids);
    return;
  }
  const std::string identity = agent::shared_identity(disk);
  ids.insert(identity.starts_with("file=") ? loop_file_id(disk) : identity.empty() ? scsi_serial_id(disk) : identity);
}

const agent::StorageLayer* layer_of_need(const agent::Need& need) {
  using Kind = agent::Need::Kind;
  if (need.kind == Kind::volume_group) return agent::layer_for(agent::Usage::Kind::active_volumes);
  if (need.kind == Kind::zfs_pool) return agent::layer_for(agent::Usage::Kind::zfs_pool);
  return need.kind == Kind::md_array ? agent::layer_for(agent::Usage::Kind::md_array) : nullptr;
}

void see_layers(const agent::PoolConfig& pool, const agent::Usages& used, std::map<std::string, SeenDisk>& seen) {
  for (const agent::Need& need : agent::needs_of(pool)) {
    const agent::StorageLayer* layer = layer_of_need(need);
    if (layer == nullptr) continue;
    const auto is_this = [&](const agent::Usage& usage) {
      return usage.kind == layer->traits.usage && agent::contains_location(need.name, usage.name);
    };
    SeenDisk storage;
    storage.is_new = std::ranges::none_of(used, is_this);
    const agent::MemberSearch search{need.name, need.detail, std::chrono::seconds(20), agent::DiskScope::all};
    for (const agent::BlockDevice& member : layer->members(search).devices) add_hardware_ids(member, storage.hardware);
    if (!storage.hardware.empty()) seen[fmt::format("a disk of {} {}", layer->traits.title, need.name)] = storage;
  }
}

}  // namespace

std::map<std::string, SeenDisk> see_shared_disks(const std::vector<agent::ServedStorage::SharedDisk>& disks,
                                                 const agent::PoolList& pools, const agent::Usages& used) {
  std::vector<std::string> paths;
  std::ranges::transform(disks, std::back_inserter(paths), &agent::ServedStorage::SharedDisk::path);
  for (const agent::Usage& usage : agent::usages_in(pools)) {
    if (usage.kind == agent::Usage::Kind::reserved_disk) paths.push_back(usage.name);
  }
  std::map<std::string, SeenDisk> seen;
  for (const std::string& path : paths) {
    const auto device = agent::BlockDevice::at(path);
    if (!device) continue;
    seen[path] = {agent::shared_identity(*device), device->attribute("size"),
                  std::ranges::count(used, path, &agent::Usage::name) == 0};
    add_hardware_ids(*device, seen[path].hardware);
  }
  for (const agent::PoolConfig& pool : pools) see_layers(pool, used, seen);
  return seen;
}

}  // namespace hapair::cli
