#include "agent/types/filesystem/mount_checks.h"

#include <fcntl.h>
#include <libmount.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>
#include <array>
#include <filesystem>
#include <memory>
#include "agent/storage/disk_layers.h"
#include "agent/storage/mount_table.h"
#include "agent/types/files/child.h"
#include "agent/types/files/settings.h"
#include "ccm/base/join.h"

namespace hapair::files {

std::string folder_problem(const std::string& point) {
  std::filesystem::path existing = point;
  struct stat info{};
  while (::lstat(existing.c_str(), &info) != 0 && existing.has_relative_path()) existing = existing.parent_path();
  if (!S_ISDIR(info.st_mode)) return existing.string() + " is not a folder; remove it";
  if (existing == point || ::access(existing.c_str(), W_OK) == 0) return {};
  return errno_text("cannot create " + point) + "; create that folder";
}

std::string driver_problem(const std::string& type, const std::string& options) {
  if (type == "auto" || type.starts_with("fuse") || is_installed("mount." + type)) return {};
  const Fd context(::fsopen(type.c_str(), FSOPEN_CLOEXEC));
  if (!context.valid())
    return errno == ENODEV ? "the kernel cannot load the file system " + type +
                                 "; allow its module, or reboot after a kernel update"
                           : "";
  char* own = nullptr;
  if (!options.contains('"')) ::mnt_split_optstr(options.c_str(), nullptr, nullptr, &own, 0, 0);
  const std::unique_ptr<char, decltype(&std::free)> freed(own, std::free);
  for (const std::string& option : split_trimmed(own == nullptr ? "" : own, ",")) {
    const std::size_t at = option.find('=');
    const bool is_flag = at == std::string::npos;
    const std::string name = option.substr(0, at);
    if (name.ends_with("context") || name == "seclabel") continue;  // libmount drops them without SELinux
    if (::fsconfig(context.get(), is_flag ? FSCONFIG_SET_FLAG : FSCONFIG_SET_STRING, name.c_str(),
                   is_flag ? nullptr : &option[at + 1], 0) != 0 &&
        errno == EINVAL)
      return "the kernel refuses the mount option " + option + "; remove it from the configuration";
  }
  return {};
}

// A link by UUID or label leads to either disk, so it could be the clone that is named.
MountedClone find_mounted_clone(const std::string& device) {
  const auto disk = agent::BlockDevice::at(device);
  const Superblock own = read_superblock(device);
  if (!disk || (own.type != "xfs" && own.type != "btrfs")) return {};
  MountedClone found;
  for (const agent::MountEntry& mount : agent::read_mount_table()) {
    const auto other = mount.type == own.type ? mount.device() : std::nullopt;
    if (!other || other == disk || read_superblock(other->display_name()) != own) continue;
    const bool distinct = agent::are_other_disks(agent::shared_identity(*disk), agent::shared_identity(*other));
    // The kernel ignores such a mount, but it must not be a second path to this disk.
    const bool same =
        !agent::shared_identity(*disk).empty() && agent::shared_identity(*disk) == agent::shared_identity(*other);
    if (mount.super_options.contains("nouuid") && !same) continue;
    found = {"a file system with the UUID of " + device + " is mounted on " + mount.point + "; unmount it",
             distinct && own.type == "xfs" && !device.contains("uuid/") && !device.contains("label/")};
    if (!found.can_be_ignored) break;
  }
  return found;
}

KernelLog::KernelLog() : log_(::open("/dev/kmsg", O_RDONLY | O_NONBLOCK | O_CLOEXEC)) {
  ::lseek(log_.get(), 0, SEEK_END);
}

std::string KernelLog::about(const std::string& device) const {
  constexpr std::size_t kEnoughBytes = 160;
  constexpr std::size_t kRecordBytes = 8192;
  const auto disk = agent::BlockDevice::at(device);
  std::array<char, kRecordBytes> buffer{};
  std::string lines;
  while (disk && lines.size() < kEnoughBytes && ::read(log_.get(), buffer.data(), buffer.size()) > 0) {
    std::string_view record(buffer.data(), buffer.size());
    record = record.substr(0, record.find('\n'));
    if (record.contains(disk->kernel_name() + ")"))
      append_item(lines, std::string(record.substr(record.find(';') + 1)));
  }
  return lines;
}

}  // namespace hapair::files
