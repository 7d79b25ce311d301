#include "agent/types/block/client_volumes.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <algorithm>
#include <cerrno>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "ccm/base/fd.h"

namespace hapair::block {
namespace {

using agent::BlockDevice;

bool is_array(const BlockDevice& device) { return !device.attribute("md/array_state").empty(); }

// By a mount in any namespace, or as swap.
bool is_claimed(const BlockDevice& device) {
  const Fd opened(::open(("/dev/" + device.kernel_name()).c_str(), O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC));
  return !opened.valid() && errno == EBUSY;
}

std::vector<BlockDevice> partitions_in(const BlockDevice& disk) {
  std::vector<BlockDevice> partitions;
  for (const std::string& file : paths_matching(fmt::format("/sys/block/{0}/{0}*/dev", disk.kernel_name()))) {
    if (const auto partition = BlockDevice::with_number(BlockDevice::number_in(value_in(file))))
      partitions.push_back(*partition);
  }
  return partitions;
}

void collect_volumes(const BlockDevice& device, std::vector<BlockDevice>& volumes) {
  for (const BlockDevice& partition : partitions_in(device)) collect_volumes(partition, volumes);
  for (const BlockDevice& holder : device.holders()) {
    const std::string uuid = holder.attribute("dm/uuid");
    if (!uuid.starts_with("part") && !uuid.starts_with("LVM-") && !is_array(holder)) continue;
    collect_volumes(holder, volumes);
    if (std::ranges::count(volumes, holder) == 0) volumes.push_back(holder);
  }
}

}  // namespace

std::vector<BlockDevice> volumes_on(const BlockDevice& disk) {
  std::vector<BlockDevice> volumes;
  collect_volumes(disk, volumes);
  return volumes;
}

std::string used_by_node(const BlockDevice& disk) {
  const std::vector<BlockDevice> volumes = volumes_on(disk);
  if (volumes.empty()) return {};
  std::vector<BlockDevice> devices = partitions_in(disk);
  devices.insert(devices.end(), volumes.begin(), volumes.end());
  const auto is_volume = [&volumes](const BlockDevice& each) { return std::ranges::count(volumes, each) > 0; };
  const auto used = std::ranges::find_if(devices, [&](const BlockDevice& device) {
    const std::vector<BlockDevice> holders = device.holders();
    return holders.empty() ? is_claimed(device) : !std::ranges::all_of(holders, is_volume);
  });
  return used == devices.end() ? "" : used->display_name();
}

std::vector<std::string> deactivation_of(const BlockDevice& volume) {
  if (is_array(volume)) return {"mdadm", "--stop", "/dev/" + volume.kernel_name()};
  return {"dmsetup", "remove", "--retry", "--", volume.attribute("dm/name")};
}

// The rules of mdadm and LVM come later, and act on the type that blkid has found.
std::string rules_against_activation(const std::vector<std::string>& paths) {
  constexpr std::string_view kDevices = "/dev/";
  std::string matches;
  for (const std::string& path : paths) {
    if (!path.starts_with(kDevices) || !letters_and(path, "/._:+-=@#")) continue;
    const std::string name = path.substr(kDevices.size());
    // After a boot, a name such as sdb may be the system's own disk.
    if (!name.contains('/') && !name.starts_with("drbd")) matches += R"(ENV{ID_FS_TYPE}=="drbd", )";
    matches += fmt::format("{0}==\"{1}|{1}-part*\", ENV{{HAPAIR_EXPORTED}}=\"1\"\n",
                           name.contains('/') ? "SYMLINK" : "KERNEL", name);
  }
  if (matches.empty()) return {};
  return "SUBSYSTEM!=\"block\", GOTO=\"hapair_end\"\n" + matches +
         R"(ENV{DEVTYPE}=="partition", IMPORT{parent}="HAPAIR_EXPORTED"
ENV{HAPAIR_EXPORTED}=="1", ENV{ID_FS_TYPE}=="LVM2_member|*_raid_member", ENV{ID_FS_TYPE}="hapair_export"
LABEL="hapair_end"
)";
}

}  // namespace hapair::block
