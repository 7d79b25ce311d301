#include "agent/storage/holder_names.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <map>

#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/storage/holder_kernel.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

std::vector<std::string> entries_of(const std::string& folder) {
  std::vector<std::string> names = names_in(folder);
  std::erase_if(names, [](const std::string& name) { return !parse_number<int>(name); });
  return names;
}

struct OpenFile {
  std::string pid;
  std::string link;  // the descriptor's link in /proc
  dev_t device = 0;  // set if the file is a block device
  dev_t file_system = 0;
};

// Uses cached attributes only, because querying a network file system could hang.
std::optional<OpenFile> find_open_file(const std::function<bool(const OpenFile&)>& matches) {
  for (const std::string& pid : entries_of("/proc")) {
    std::vector<std::string> names = entries_of("/proc/" + pid + "/fd");
    if (!names.empty()) names.emplace_back("../cwd");
    for (const std::string& name : names) {
      OpenFile file{pid, fmt::format("/proc/{}/fd/{}", pid, name)};
      struct statx found{};
      if (::statx(AT_FDCWD, file.link.c_str(), AT_STATX_DONT_SYNC, STATX_TYPE, &found) != 0) continue;
      if (S_ISBLK(found.stx_mode)) file.device = makedev(found.stx_rdev_major, found.stx_rdev_minor);
      file.file_system = makedev(found.stx_dev_major, found.stx_dev_minor);
      if (matches(file)) return file;
    }
  }
  return std::nullopt;
}

// The permissions of a link in /proc/PID/fd show the mode in which the file was opened.
bool is_open_for_writing(const OpenFile& file) {
  struct stat st{};
  return ::lstat(file.link.c_str(), &st) == 0 && (st.st_mode & S_IWUSR) != 0;
}

std::optional<std::string> find_kernel_user(const std::vector<BlockDevice>& devices,
                                            const std::vector<KernelUser>& users) {
  for (const KernelUser& user : users) {
    const auto device = user.path.starts_with("/dev/") ? BlockDevice::at(user.path) : std::nullopt;
    if (device && std::ranges::count(devices, *device) > 0) return device->display_name() + " is " + user.use;
  }
  return std::nullopt;
}

bool is_in_any(const std::string& path, const std::set<std::string>& points) {
  return std::ranges::any_of(points,
                             [&path](const std::string& point) { return (path + "/").starts_with(point + "/"); });
}

std::vector<std::string> kernel_users_in(const std::set<std::string>& points) {
  std::vector<std::string> sentences;
  std::set<std::string> seen;  // each namespace has a copy of the node's overlays
  for (const KernelUser& user : kernel_users()) {
    if (is_in_any(user.path, points) && seen.insert(user.path).second)
      sentences.push_back(user.path + " is " + user.use);
  }
  return sentences;
}

// A copy that follows the node's unmount holds nothing. It does not follow if it is private, or has a mount on it.
void add_other_mounts(const BusyMounts& busy, std::vector<std::string>& holders) {
  const std::vector<MountEntry> own = read_mount_table();
  for (const std::string& pid : one_process_per_namespace()) {
    const std::vector<MountEntry> table = read_mount_table(pid);
    for (const MountEntry& mount : table) {
      const auto parent = std::ranges::find(table, mount.parent_id, &MountEntry::id);
      const bool is_ours = busy.numbers.contains(mount.number);
      const bool on_node = std::ranges::any_of(
          own, [&mount](const MountEntry& each) { return each.number == mount.number && each.point == mount.point; });
      if (is_ours && !on_node) {
        holders.push_back(fmt::format("{} is mounted at {}{}", mount.source, mount.point, in_namespace_of(pid)));
      } else if (!is_ours && (pid == "self" || !on_node) && parent != table.end() &&
                 busy.numbers.contains(parent->number)) {
        holders.push_back(fmt::format("another file system is mounted at {}{}", mount.point, in_namespace_of(pid)));
      }
    }
  }
}

}  // namespace

std::optional<std::string> mounted_anywhere(const BlockDevice& device) {
  for (const std::string& pid : one_process_per_namespace()) {
    for (const MountEntry& mount : read_mount_table(pid)) {
      const std::optional<BlockDevice> mounted = mount.device();
      if (!mounted || (mounted != device && mounted->whole_disk() != device)) continue;
      return fmt::format("{} is mounted at {}{}", mounted->display_name(), mount.point, in_namespace_of(pid));
    }
  }
  return std::nullopt;
}

std::string name_exclusive_holder(const BlockDevice& device, const std::set<std::string>& points) {
  if (auto mount = mounted_anywhere(device)) return *mount;
  if (auto user = find_kernel_user({device}, kernel_users())) return *user;
  // These come first, because a process that has the device open may be only a reader.
  if (const std::vector<std::string> users = kernel_users_in(points); !users.empty())
    return device.display_name() + " is busy: " + first_holders(users);
  const dev_t number = device.number();
  const auto file =
      find_open_file([number](const OpenFile& each) { return each.device == number || each.file_system == number; });
  if (file) {
    return fmt::format("{} {} {}", device.display_name(),
                       file->device == number ? "is open in" : "has a detached mount that is used by",
                       process_title(file->pid));
  }
  return device.display_name() + " is claimed in the kernel, for example by a mount that no process shows or by ZFS";
}

std::optional<std::string> find_any_user(const std::vector<BlockDevice>& devices) {
  if (devices.empty()) return std::nullopt;
  if (auto user = find_kernel_user(devices, kernel_users())) return user;
  std::map<dev_t, const BlockDevice*> by_number;
  for (const BlockDevice& device : devices) {
    if (const std::vector<BlockDevice> maps = device.holders(); !maps.empty())
      return maps.front().display_name() + " is active on " + device.display_name();
    if (auto mount = mounted_anywhere(device)) return mount;
    by_number[device.number()] = &device;
  }
  const auto file = find_open_file([&by_number](const OpenFile& each) { return by_number.contains(each.device); });
  if (!file) return std::nullopt;
  return fmt::format("{} is open in {}", by_number[file->device]->display_name(), process_title(file->pid));
}

std::vector<std::string> mount_holders(const BusyMounts& busy) {
  std::vector<std::string> holders = kernel_users_in(busy.points);
  const auto file = find_open_file([&busy](const OpenFile& each) {
    return busy.numbers.contains(fmt::format("{}:{}", major(each.file_system), minor(each.file_system)));
  });
  if (std::error_code ignored; file) {
    holders.push_back(fmt::format("{} is open in {}", std::filesystem::read_symlink(file->link, ignored).string(),
                                  process_title(file->pid)));
  }
  add_other_mounts(busy, holders);
  return holders;
}

std::string first_holders(const std::vector<std::string>& holders) {
  constexpr std::ptrdiff_t kMostNamed = 3;
  const std::ptrdiff_t more = std::ssize(holders) - kMostNamed;
  if (more <= 0) return joined(holders, "; ");
  return fmt::format("{}; and {} more", joined(std::vector(holders.begin(), holders.end() - more), "; "), more);
}

std::optional<std::string> find_unclaiming_writer(const std::vector<BlockDevice>& devices) {
  std::vector<KernelUser> writers = backing_paths();
  std::erase_if(writers, [](const KernelUser& user) { return !user.writes; });
  if (auto user = find_kernel_user(devices, writers)) return user;
  std::map<dev_t, const BlockDevice*> by_number;
  for (const BlockDevice& device : devices) by_number[device.number()] = &device;
  const auto file = find_open_file([&by_number](const OpenFile& each) {
    return each.device != 0 && by_number.contains(each.device) && is_open_for_writing(each);
  });
  if (!file) return std::nullopt;
  return fmt::format("{} is open for writing in {}", by_number[file->device]->display_name(), process_title(file->pid));
}

}  // namespace hapair::agent
