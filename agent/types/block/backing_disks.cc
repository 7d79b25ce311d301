#include "agent/types/block/backing_disks.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cerrno>
#include <cstring>
#include <set>
#include "agent/base/os/folders.h"
#include "agent/types/block/client_volumes.h"
#include "agent/types/files/child.h"
#include "ccm/base/direct_io.h"

namespace hapair::block {
namespace {

constexpr int kOpenTries = 3000;
constexpr useconds_t kOpenPauseUs = 10'000;
constexpr int kTriesPerNaming = 100;

Outcome run_tool(const std::vector<std::string>& words) {
  files::Child tool(words);
  if (!tool.ends_within(std::chrono::seconds(30))) return std::unexpected(words.front() + " timed out");
  if (const auto ran = tool.wait(); !ran) return std::unexpected(ran.error());
  return {};
}

// udev leaves a volume unnamed if ZFS has refused to open it.
void name_zfs_volumes() {
  if (path_exists("/run/udev/queue")) return;
  for (const std::string& name : links_in("/sys/block")) {
    if (name.starts_with("zd")) Configfs().write("/sys/block/" + name + "/uevent", "change");
  }
}

Outcome deactivate_client_volumes(dev_t number) {
  const auto disk = agent::BlockDevice::with_number(number);
  if (!disk) return {};
  if (const std::string used = used_by_node(*disk); !used.empty())
    return std::unexpected(used + " is on an exported disk, and is in use on this node");
  for (const agent::BlockDevice& volume : volumes_on(*disk)) {
    if (Outcome removed = run_tool(deactivation_of(volume)); !removed) return removed;
  }
  return {};
}

}  // namespace

// A short claim, such as that of a storage check, is waited for.
Outcome require_unclaimed(const std::string& device) {
  constexpr int kClaimTries = 300;
  for (int tries = 0; tries < kClaimTries; ++tries) {
    const Fd claim(::open(device.c_str(), O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC));
    if (claim.valid()) return {};
    if (errno != EBUSY) return std::unexpected(errno_text("cannot open " + device));
    ::usleep(kOpenPauseUs);
  }
  return std::unexpected(device + " is mounted or otherwise in use on this node; name another disk, or end that use");
}

std::expected<std::vector<Fd>, std::string> open_disks(const std::vector<Disk>& disks) {
  std::vector<Fd> opened;
  std::set<dev_t> devices;
  int tries = 0;
  for (const Disk& disk : disks) {
    Fd& file = opened.emplace_back();
    while (!(file = Fd(::open(disk.device.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC))).valid()) {
      if (++tries >= kOpenTries) return std::unexpected(errno_text("cannot open " + disk.device));
      if (tries % kTriesPerNaming == 0 && disk.device.starts_with("/dev/zvol/")) name_zfs_volumes();
      ::usleep(kOpenPauseUs);
    }
    struct stat info{};
    if (::fstat(file.get(), &info) != 0 || !S_ISBLK(info.st_mode))
      return std::unexpected(disk.device + " is not a block device");
    if (!devices.insert(info.st_rdev).second) return std::unexpected(disk.device + " is listed under two names");
    if (const Outcome freed = deactivate_client_volumes(info.st_rdev); !freed) return std::unexpected(freed.error());
  }
  return opened;
}

Outcome read_disks(const std::vector<Disk>& disks) {
  for (const Disk& disk : disks) {
    const Fd file(::open(disk.device.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
    if (const int error = file.valid() ? read_block(file, 0, DirectBlock()) : errno; error != 0)
      return std::unexpected(disk.device + " cannot be read: " + std::strerror(error));
  }
  return {};
}

bool is_same_device(const std::string& one, const std::string& other) {
  struct stat first{};
  struct stat second{};
  return one == other ||
         (::stat(one.c_str(), &first) == 0 && ::stat(other.c_str(), &second) == 0 && first.st_rdev == second.st_rdev);
}

Outcome load_module(const std::string& name) {
  return path_exists("/sys/module/" + name) ? Outcome() : run_tool({"modprobe", name});
}

}  // namespace hapair::block
