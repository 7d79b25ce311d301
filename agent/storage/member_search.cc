#include "agent/storage/member_search.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <expected>
#include <map>
#include <set>

#include <array>
#include "agent/base/os/run_to_end.h"
#include "agent/storage/disk_layers.h"
#include "agent/storage/tool_output.h"
#include "agent/storage/tool_reports.h"
#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

constexpr std::size_t kLargestMdadmConfBytes = std::size_t{1} << 20;
constexpr int kBlkidFoundNothing = 2;

using Answer = std::expected<std::string, std::string>;

Answer ask(const std::vector<std::string>& words, Duration wait_limit) {
  const std::string& program = words.front();
  ProcessResult ran = run_attached(words, wait_limit);
  if (ran.end == ProcessResult::End::timed_out)
    return std::unexpected(program + " waits for a disk that does not answer");
  const bool found_nothing =
      program == "blkid" && ran.end == ProcessResult::End::exited && ran.code == kBlkidFoundNothing;
  if (ran.succeeded() || found_nothing) return std::move(ran.out);
  return std::unexpected(program + " failed or is not installed");
}

bool is_other_disk(const BlockDevice& disk) {
  return std::ranges::any_of(std::array{"nvme", "vd", "xvd", "pmem", "loop"},
                             [&disk](const char* prefix) { return disk.kernel_name().starts_with(prefix); }) &&
         disk.attribute("size") != "0";
}

// Scans only disks and their partitions, so that a client's data on an exported volume is not taken for a member.
std::expected<std::vector<Signature>, std::string> scan(Duration wait_limit, DiskScope scope) {
  std::vector<std::string> message{"blkid", "--cache-file", "/dev/null", "--output", "export"};
  const std::size_t options = message.size();
  for (const BlockDevice& device : BlockDevice::all()) {
    const BlockDevice disk = partitioned_disk(device).value_or(device);
    if ((is_scsi_disk(disk) || (scope == DiskScope::all && is_other_disk(disk))) && !multipath_map_of(disk))
      message.push_back(device.display_name());
  }
  if (message.size() == options) return {};
  const Answer output = ask(message, wait_limit);
  if (!output) return std::unexpected(output.error());
  return signatures_in(*output);
}

void add_device(const std::string& path, Members& members) {
  if (auto device = BlockDevice::at(path)) members.devices.push_back(std::move(*device));
}

// Rereads partition tables, because only the node that ran `zpool add` or `zpool replace` sees the partitions that ZFS
// created. The kernel refuses the reread for a disk that is in use.
bool read_new_partitions(const std::vector<Signature>& signatures) {
  bool any = false;
  for (const Signature& signature : signatures) {
    const auto disk = signature.partition_table == "gpt" ? BlockDevice::at(signature.device) : std::nullopt;
    if (!disk || partitioned_disk(*disk) || std::ranges::any_of(partitions_of(*disk), is_zfs_filler)) continue;
    const Fd file(::open(signature.device.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    any |= file.valid() && ::ioctl(file.get(), BLKRRPART) == 0;
  }
  return any;
}

struct LabelledPool {
  Members members{};
  bool destroyed = false;
  bool lacks_vdev = false;  // a top-level vdev has no label: it is missing, or was removed from the pool
};

// One label describes all disks of its top-level vdev.
LabelledPool read_labels(const std::string& pool, const std::vector<Signature>& disks, Duration wait_limit) {
  LabelledPool found;
  std::set<std::string> present;
  std::set<std::string> wanted;
  std::size_t vdevs = 0;
  std::size_t wanted_vdevs = 0;
  for (const Signature& disk : disks) {
    const bool described = wanted.contains(disk.member_uuid);
    std::optional<ZfsLabel> label;
    if (!described) label = zfs_label_in(ask({"zdb", "-l", disk.device}, wait_limit).value_or(""));
    if (label && label->detached) continue;
    add_device(disk.device, found.members);
    present.insert(disk.member_uuid);
    if (described) continue;
    if (!label) {
      found.members.gap = "zdb cannot read the label of " + disk.device;
      continue;
    }
    if (label->leaves.contains(disk.member_uuid)) ++vdevs;
    found.destroyed |= label->destroyed;
    wanted_vdevs = std::max(wanted_vdevs, label->top_level_vdevs);
    wanted.merge(label->leaves);
  }
  found.members.only_absent = !std::ranges::includes(present, wanted);
  if (found.members.only_absent)
    found.members.gap = "a disk of the ZFS pool " + pool + " is missing on this node, or is not a SCSI disk";
  found.lacks_vdev = vdevs < wanted_vdevs;
  return found;
}

LabelledPool find_by_labels(const std::string& pool, const std::vector<Signature>& signatures, Duration wait_limit) {
  std::map<std::string, std::vector<Signature>> by_guid;
  for (const Signature& signature : signatures) {
    if (signature.type == "zfs_member" && signature.label == pool) by_guid[signature.uuid].push_back(signature);
  }
  std::vector<LabelledPool> pools;
  for (const auto& [guid, disks] : by_guid) {
    LabelledPool each = read_labels(pool, disks, wait_limit);
    if (!each.destroyed && !each.members.devices.empty()) pools.push_back(std::move(each));
  }
  if (pools.size() == 1) return pools.front();
  return {{.gap = (pools.empty() ? "no SCSI disk has the ZFS pool " : "several ZFS pools are called ") + pool,
           .only_absent = pools.empty()}};
}

}  // namespace

Members members_of_volume_group(const std::string& group, Duration wait_limit) {
  const Answer output = ask(ToolQuery{ToolQuery::Kind::lvm_disks}.words(), wait_limit);
  if (!output) return {.gap = output.error()};
  Members members;
  const std::vector<std::string> volumes = physical_volumes_in(*output, group);
  for (const std::string& volume : volumes) add_device(volume, members);
  if (members.devices.size() < volumes.size())
    members.gap = "a disk of the volume group " + group + " is missing on this node";
  return members;
}

Members members_of_zfs_pool(const std::string& pool, Duration wait_limit, DiskScope scope) {
  if (is_zfs_pool_imported(pool)) {
    const Answer output = ask(ToolQuery{ToolQuery::Kind::zfs_disks, pool}.words(), wait_limit);
    if (output) {
      Members members;
      for (const std::string& path : vdev_paths_in(*output)) add_device(path, members);
      return members;
    }
    // zpool also fails if the pool was exported meanwhile.
    if (is_zfs_pool_imported(pool)) return {.gap = output.error()};
  }
  auto signatures = scan(wait_limit, scope);
  if (!signatures) return {.gap = signatures.error()};
  LabelledPool found = find_by_labels(pool, *signatures, wait_limit);
  if ((found.members.gap.empty() && !found.lacks_vdev) || !read_new_partitions(*signatures)) return found.members;
  signatures = scan(wait_limit, scope);
  return signatures ? find_by_labels(pool, *signatures, wait_limit).members : Members{.gap = signatures.error()};
}

Members members_of_array(const std::string& array, const std::string& configuration, Duration wait_limit,
                         DiskScope scope) {
  if (const auto device = BlockDevice::at(array)) {
    const std::string state = device->attribute("md/array_state");
    if (state != "inactive" && state != "clear") return {.devices = device->members()};
  }
  const std::string uuid = array_uuid_in(read_file(configuration, kLargestMdadmConfBytes).value_or(""), array);
  if (uuid.empty()) return {.gap = configuration + " has no ARRAY line with a UUID for " + array};
  const auto signatures = scan(wait_limit, scope);
  if (!signatures) return {.gap = signatures.error()};
  Members members;
  std::vector<std::string> examine{"mdadm", "--examine"};
  for (const Signature& signature : *signatures) {
    if (signature.type != "linux_raid_member" || plain_uuid(signature.uuid) != uuid) continue;
    add_device(signature.device, members);
    examine.push_back(signature.device);
  }
  members.only_absent = members.devices.empty() || !lists_all_members(ask(examine, wait_limit).value_or(""));
  if (members.only_absent) members.gap = "a disk of " + array + " is missing on this node, or is not a SCSI disk";
  return members;
}

}  // namespace hapair::agent
