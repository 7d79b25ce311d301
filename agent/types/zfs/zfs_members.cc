#include "agent/types/zfs/zfs_members.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/storage/disk_layers.h"
#include "agent/types/zfs/zfs_output.h"
#include "ccm/base/fd.h"
#include "ccm/base/replace_file.h"

namespace hapair::agent {
namespace {

constexpr const char* kZfsStatistics = "/proc/spl/kstat/zfs/";
constexpr const char* kStaleMarks = "/var/lib/hapair-zfs/";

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
LabelledPool read_labels(const MemberSearch& search, const std::vector<Signature>& disks) {
  LabelledPool found;
  std::set<std::string> present;
  std::set<std::string> wanted;
  std::size_t wanted_vdevs = 0;
  for (const Signature& disk : disks) {
    const bool described = wanted.contains(disk.member_uuid);
    std::optional<ZfsLabel> label;
    if (!described) label = zfs_label_in(search.ask({"zdb", "-l", disk.device}).value_or(""));
    if (label && label->detached) continue;
    found.members.add(disk.device);
    present.insert(disk.member_uuid);
    if (described) continue;
    if (!label) {
      found.members.gap = "zdb cannot read the label of " + disk.device;
      continue;
    }
    if (label->leaves.contains(disk.member_uuid)) ++found.members.parts;
    found.destroyed |= label->destroyed;
    wanted_vdevs = std::max(wanted_vdevs, label->top_level_vdevs);
    const auto seen = std::ranges::count_if(label->leaves, [&disks](const std::string& leaf) {
      return std::ranges::count(disks, leaf, &Signature::member_uuid) > 0;
    });
    found.members.needs_all |= !label->leaves.empty() && std::cmp_less(seen, label->needed_leaves);
    wanted.merge(label->leaves);
  }
  found.members.only_absent = !std::ranges::includes(present, wanted);
  if (found.members.only_absent)
    found.members.gap = "a disk of the ZFS pool " + search.name + " is missing on this node, or is not a SCSI disk";
  found.members.needs_all &= found.members.only_absent;
  found.lacks_vdev = found.members.parts < wanted_vdevs;
  return found;
}

// Updates the record, and returns whether the pool with this GUID is in it.
bool record_if_stale(const MemberSearch& search, const std::string& guid) {
  const std::string mark = stale_zfs_mark(search.name, guid);
  if (search.served_identity.empty()) return path_exists(mark);
  if (guid == search.served_identity) {
    ::unlink(mark.c_str());
    return false;
  }
  ::mkdir(kStaleMarks, 0755);
  if (!path_exists(mark)) std::ignore = replace_file(mark, "", Durability::on_disk);
  return true;
}

// An array's snapshot has the labels of its original, and an import could choose either.
std::string cloned_disk(const std::vector<Signature>& disks) {
  std::map<std::string, std::pair<std::string, std::string>> first;
  for (const Signature& disk : disks) {
    const auto device = BlockDevice::at(disk.device);
    if (!device) continue;
    const std::string own = shared_identity(partitioned_disk(*device).value_or(*device));
    const auto& [path, identity] = first.try_emplace(disk.member_uuid, disk.device, own).first->second;
    if (are_other_disks(identity, own)) return path + " and " + disk.device + " are clones of one disk";
  }
  return {};
}

LabelledPool find_by_labels(const MemberSearch& search, const std::vector<Signature>& signatures) {
  std::map<std::string, std::vector<Signature>> by_guid;
  for (const Signature& signature : signatures) {
    if (signature.type == "zfs_member" && signature.label == search.name) by_guid[signature.uuid].push_back(signature);
  }
  std::vector<LabelledPool> pools;
  for (const auto& [guid, disks] : by_guid) {
    LabelledPool each = read_labels(search, disks);
    if (each.destroyed || each.members.devices.empty() || record_if_stale(search, guid)) continue;
    if (std::string clone = cloned_disk(disks); !clone.empty()) return {{.gap = std::move(clone)}};
    each.members.identity = guid;
    pools.push_back(std::move(each));
  }
  if (pools.size() == 1) return pools.front();
  return {{.gap = (pools.empty() ? "no SCSI disk has the ZFS pool " : "several ZFS pools are called ") + search.name,
           .only_absent = pools.empty()}};
}

Members members_of_imported(const MemberSearch& search) {
  const auto output = search.ask(vdev_list_command(search.name));
  if (!output) return {.gap = output.error()};
  Members members;
  for (const std::string& path : vdev_paths_in(*output)) members.add(path);
  if (search.scope != DiskScope::all) return members;
  members.parts = top_level_vdevs_in(search.ask({"zpool", "status", "--", search.name}).value_or(""));
  members.identity = trimmed(search.ask({"zpool", "list", "-H", "-o", "guid", "--", search.name}).value_or(""));
  return members;
}

}  // namespace

// The pool's folder can outlive an export, with the statistics of a volume that udev had open.
bool is_zfs_pool_imported(const std::string& pool) { return path_exists(kZfsStatistics + pool + "/state"); }

std::string imported_zfs_guid(const std::string& pool) { return value_in(kZfsStatistics + pool + "/guid"); }

std::string stale_zfs_mark(const std::string& pool, const std::string& guid) {
  return kStaleMarks + pool + "@" + guid + ".stale";
}

std::vector<std::string> vdev_list_command(const std::string& pool) {
  return {"zpool", "list", "-H", "-P", "-v", "-o", "name", "--", pool};
}

std::vector<std::string> key_list_command(const std::string& pool) {
  return {"zfs", "get", "-H", "-r", "-t", "filesystem,volume", "-o", "value", "keylocation", "--", pool};
}

Members zfs_members(const MemberSearch& search) {
  if (is_zfs_pool_imported(search.name)) {
    Members members = members_of_imported(search);
    // zpool also fails if the pool was exported meanwhile.
    if (members.gap.empty() || is_zfs_pool_imported(search.name)) return members;
  }
  auto signatures = search.scan();
  if (!signatures) return {.gap = signatures.error()};
  const LabelledPool found = find_by_labels(search, *signatures);
  if ((found.members.gap.empty() && !found.lacks_vdev) || !read_new_partitions(*signatures)) return found.members;
  signatures = search.scan();
  return signatures ? find_by_labels(search, *signatures).members : Members{.gap = signatures.error()};
}

}  // namespace hapair::agent
