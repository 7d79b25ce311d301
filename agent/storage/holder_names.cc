#include "agent/storage/holder_names.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <map>
#include <set>

#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/storage/mount_table.h"
#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

std::vector<std::string> entries_of(const std::string& folder) {
  std::vector<std::string> names = names_in(folder);
  std::erase_if(names, [](const std::string& name) { return !parse_number<int>(name); });
  return names;
}

std::string line_in(const std::string& file) {
  constexpr std::size_t kLargestBytes = 8192;
  const std::string text = read_file(file, kLargestBytes).value_or("");
  return text.substr(0, text.find('\n'));
}

std::string process_title(const std::string& pid) {
  return fmt::format("process {} ({})", pid, line_in("/proc/" + pid + "/comm"));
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

// Describes each nvmet namespace, LIO backstore and writable loop device, and maps it to its backing path.
std::map<std::string, std::string> kernel_users() {
  std::map<std::string, std::string> users;
  for (const std::string& folder : paths_matching("/sys/kernel/config/nvmet/subsystems/*/namespaces/*")) {
    if (line_in(folder + "/enable") == "1")
      users["exported by nvmet (" + folder + ")"] = line_in(folder + "/device_path");
  }
  for (const std::string& folder : paths_matching("/sys/kernel/config/target/core/*_*/*/"))
    users["exported by LIO (" + folder + ")"] = line_in(folder + "udev_path");
  for (const std::string& folder : paths_matching("/sys/block/loop*/loop")) {
    const std::filesystem::path loop = std::filesystem::path(folder).parent_path();
    if (line_in(loop / "ro") == "0")
      users["attached to /dev/" + loop.filename().string()] = line_in(folder + "/backing_file");
  }
  return users;
}

std::optional<std::string> find_kernel_user(const std::vector<BlockDevice>& devices) {
  for (const auto& [user, path] : kernel_users()) {
    const std::optional<BlockDevice> device = path.starts_with("/dev/") ? BlockDevice::at(path) : std::nullopt;
    if (device && std::ranges::count(devices, *device) > 0) return device->display_name() + " is " + user;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> mounted_anywhere(const BlockDevice& device) {
  std::vector<std::string> processes = entries_of("/proc");
  processes.insert(processes.begin(), "self");
  std::set<std::string> namespaces;
  for (const std::string& pid : processes) {
    std::error_code error;
    if (!namespaces.insert(std::filesystem::read_symlink("/proc/" + pid + "/ns/mnt", error)).second) continue;
    for (const MountEntry& mount : read_mount_table(pid)) {
      const std::optional<BlockDevice> mounted = mount.device();
      if (!mounted || (mounted != device && mounted->whole_disk() != device)) continue;
      return fmt::format("{} is mounted at {}{}", mounted->display_name(), mount.point,
                         pid == "self" ? "" : " in the mount namespace of " + process_title(pid));
    }
  }
  return std::nullopt;
}

std::string name_exclusive_holder(const BlockDevice& device) {
  if (auto mount = mounted_anywhere(device)) return *mount;
  if (auto user = find_kernel_user({device})) return *user;
  const dev_t number = device.number();
  const auto file =
      find_open_file([number](const OpenFile& each) { return each.device == number || each.file_system == number; });
  if (file) {
    return fmt::format("{} {} {}", device.display_name(),
                       file->device == number ? "is open in" : "has a detached mount that is used by",
                       process_title(file->pid));
  }
  return device.display_name() +
         " is claimed in the kernel, for example by a mount that no process shows, by swap or by ZFS";
}

std::optional<std::string> find_unclaiming_writer(const std::vector<BlockDevice>& devices) {
  if (auto user = find_kernel_user(devices)) return user;
  std::map<dev_t, const BlockDevice*> by_number;
  for (const BlockDevice& device : devices) by_number[device.number()] = &device;
  const auto file = find_open_file([&by_number](const OpenFile& each) {
    return each.device != 0 && by_number.contains(each.device) && is_open_for_writing(each);
  });
  if (!file) return std::nullopt;
  return fmt::format("{} is open for writing in {}", by_number[file->device]->display_name(), process_title(file->pid));
}

}  // namespace hapair::agent
