#include "agent/health/readiness/disk_check.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <tuple>
#include "agent/base/os/text.h"
#include "agent/storage/disk_layers.h"
#include "agent/types/files/settings.h"
#include "agent/types/reservation/disk_refresh.h"
#include "ccm/base/direct_io.h"

namespace hapair::agent {
namespace {

constexpr const char* kMakeWritable = "let this node write to it, in the array or with blockdev --setrw";

// Empty if the first block can be read, or if this user may not try.
std::string read_problem(const std::string& path) {
  Rehearsal::begin_reading(path);
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0) return errno == EACCES ? "" : "the disk " + path + " does not exist";
  if (!S_ISBLK(info.st_mode)) return {};
  const Fd disk(::open(path.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
  const int error = disk.valid() ? read_block(disk, 0, DirectBlock()) : errno;
  // EBADE is a reservation conflict, which a takeover ends.
  if (error == 0 || error == EBADE || (error == EACCES && ::geteuid() != 0)) return {};
  return fmt::format("the disk {} cannot be read: {}", path, std::strerror(error));
}

std::uint64_t count_in(const std::string& text) { return parse_number<std::uint64_t>(text).value_or(0); }

}  // namespace

void DiskCheck::check_disk(const Need& need) {
  if (const std::string problem = read_problem(need.name); !problem.empty())
    return rehearsal_.add(
        {need.kind == Need::Kind::disk || std::cmp_greater(++missing_, count_in(need.detail)), problem, kRepairPath});
  const auto device = BlockDevice::at(need.name);
  if (!device) return;
  follow_size(*device);
  if (need.kind == Need::Kind::disk) compare_disk(need.name, *device);
}

// The partner may have grown the file system, which this node could then not mount.
void DiskCheck::follow_size(const BlockDevice& device) {
  const BlockDevice disk = partitioned_disk(device).value_or(device);
  if (::geteuid() != 0 || !sized_.insert(disk.kernel_name()).second) return;
  if (const std::string problem = follow_growth(disk); !problem.empty())
    rehearsal_.add({false, problem, "check that all of its paths work, and that multipathd runs if it has several"});
}

void DiskCheck::compare_disk(const std::string& path, const BlockDevice& device) {
  const std::string sectors = device.attribute("size");
  if (rehearsal_.differs("sectors of " + path, sectors) &&
      count_in(sectors) < count_in(rehearsal_.owners("sectors of " + path)))
    rehearsal_.add({true, path + " is smaller than on the partner", "rescan the disk and its partition table"});
  if (rehearsal_.differs("read-only " + path, device.attribute("ro")) && device.attribute("ro") == "1")
    rehearsal_.add({true, path + " is read-only", kMakeWritable});
  if (rehearsal_.differs("block size of " + path,
                         device.whole_disk().value_or(device).attribute("queue/logical_block_size")))
    rehearsal_.add(
        {true, path + " has another block size than on the partner", "attach the disk in the same way on both nodes"});
}

void DiskCheck::check_same_disk(const Need& need) {
  Rehearsal::begin_reading(need.name);
  const auto device = BlockDevice::at(need.name);
  if (device && are_other_disks(shared_identity(*device), need.detail))
    rehearsal_.add({true, need.name + " is another disk than the one that the partner serves",
                    "find out which node has the right disk, and give it to both under one name from /dev/disk/by-id"});
}

void DiskCheck::check_members(const StorageLayer& layer, const Need& need) {
  const std::string title = fmt::format("{} {}", layer.traits.title, need.name);
  const std::string key = fmt::format("{}:{}", layer.traits.prefix, need.name);
  Rehearsal::begin_reading("a disk of " + title);
  const Members members = layer.members({need.name, need.detail, kToolTimeout, DiskScope::all, rehearsal_.owners(key)});
  if (members.devices.empty()) {
    if (members.gap.empty() || members.only_absent)
      return rehearsal_.add({true, title + " is not visible", "connect its disks, or correct its name"});
    return rehearsal_.add({true, title + " is not visible: " + members.gap,
                           "connect its disks, and hide any copy or namesake from this node"});
  }
  if (!members.gap.empty()) rehearsal_.add({members.needs_all, "a disk of " + title + " is missing", kRepairPath});
  compare_members(title, key, members);
  const bool needed = members.needs_all || members.devices.size() <= std::max<std::size_t>(members.parts, 1);
  for (const BlockDevice& device : members.devices) {
    if (const std::string problem = read_problem(device.display_name()); !problem.empty())
      rehearsal_.add({needed, problem, kRepairPath});
    else if (device.attribute("ro") == "1")
      rehearsal_.add({needed, device.display_name() + " is read-only", kMakeWritable});
    else
      follow_size(device);
  }
}

// A clone has the identity of its original, but none of its disks.
void DiskCheck::compare_members(const std::string& title, const std::string& key, const Members& members) {
  constexpr std::size_t kMostBytes = 390;
  const std::vector<std::string> served = files::split_trimmed(rehearsal_.owners("disks of " + key), ":");
  std::string disks;
  bool is_clone = !served.empty();
  for (const BlockDevice& device : members.devices) {
    const std::string own = shared_identity(device);
    if (disks.size() + own.size() < kMostBytes) disks += own + ":";
    is_clone &= std::ranges::all_of(served, std::bind_front(are_other_disks, own));
  }
  std::ignore = rehearsal_.differs("disks of " + key, disks);
  if (rehearsal_.differs(key, members.identity) || is_clone)
    rehearsal_.add(
        {true, title + " is another one than the partner serves", "disconnect its disks, and connect the partner's"});
  if (rehearsal_.differs("parts of " + key, members.parts == 0 ? "" : std::to_string(members.parts)) &&
      members.parts < count_in(rehearsal_.owners("parts of " + key)))
    rehearsal_.add({true, "a whole vdev or log device of " + title + " is missing",
                    "connect its disks; if a log device has failed, remove it from the pool on the other node"});
}

}  // namespace hapair::agent
