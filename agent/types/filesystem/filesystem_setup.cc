// The checks and the recipe for mounts.
#include <fmt/core.h>
#include <algorithm>
#include <filesystem>
#include "agent/base/os/run_to_end.h"
#include "agent/types/filesystem/filesystem_growth.h"
#include "agent/types/setup/type_setup.h"
#include "ccm/base/fd.h"

namespace hapair::cli {
namespace {

std::string file_system_problem(const std::string& type) {
  const std::vector<std::string> usual{"xfs",    "ext4",      "ext3",    "ext2", "btrfs", "zfs",   "f2fs",
                                       "jfs",    "gfs2",      "ocfs2",   "nfs",  "nfs4",  "cifs",  "ceph",
                                       "none",   "glusterfs", "auto",    "vfat", "exfat", "ntfs3", "bcachefs",
                                       "lustre", "tmpfs",     "overlay", "bind"};
  const std::string loaded = read_file("/proc/filesystems", 1U << 16U).value_or("");
  if (type.empty() || type.starts_with("fuse") || std::ranges::count(usual, type) > 0 ||
      loaded.contains("\t" + type + "\n") || !agent::program_named("mount." + type).empty() ||
      !agent::program_named("mkfs." + type).empty())
    return {};
  const std::string nearest = ccm::nearest_word(type, usual);
  return fmt::format("this node knows no file system {}; {}", in_json(type),
                     nearest.empty() ? "correct it, or load its module" : "did you mean " + in_json(nearest) + "?");
}

std::string mount_point_problem(const std::string& directory, const std::vector<std::string>& own_files) {
  // A mount on one of these, or on a folder above it, would hide files that the node needs.
  std::vector<std::string> needed{"/dev",      "/root/.ssh", "/run/lock",  "/run/netns", "/run/systemd",
                                  "/run/udev", "/tmp",       "/var/cache", "/var/lock",  "/var/log",
                                  "/var/run",  "/var/spool", "/var/tmp"};
  // So would a mount below one of these.
  std::vector<std::string> trees{"/bin", "/boot",  "/dev/disk", "/dev/mapper", "/etc",
                                 "/lib", "/lib64", "/proc",     "/sbin",       "/sys"};
  for (const char* name : {"bin", "etc", "include", "lib", "lib64", "libexec", "sbin", "share"})
    trees.insert(trees.end(), {fmt::format("/usr/{}", name), fmt::format("/usr/local/{}", name)});
  for (const char* name : {"apt", "corosync", "dbus", "dkms", "dpkg", "drbd", "initramfs-tools", "iscsi", "lvm", "nfs",
                           "pacemaker", "pam", "samba", "sss", "systemd"})
    trees.push_back(fmt::format("/var/lib/{}", name));
  needed.insert(needed.end(), trees.begin(), trees.end());
  needed.insert(needed.end(), own_files.begin(), own_files.end());
  if (directory.ends_with(' ')) return "the path ends with a space; remove it";
  if (directory.empty()) return {};
  if (const auto path = take_path(directory); !path) return path.error();
  const std::string folder = std::filesystem::path("/." + directory + "/").lexically_normal();
  const auto hidden =
      std::ranges::find_if(needed, [&folder](const std::string& path) { return (path + "/").starts_with(folder); });
  const auto above =
      std::ranges::find_if(trees, [&folder](const std::string& path) { return folder.starts_with(path + "/"); });
  if (hidden == needed.end() && above == trees.end()) return {};
  return not_allowed(directory, "a folder of the pool's own, such as /srv/pool-a; the system needs " +
                                    (hidden == needed.end() ? *above : *hidden));
}

class FilesystemSetup final : public TypeSetup {
 public:
  void check(const ResourceConfig& resource, Review& review) const override {
    if (!resource.is("Filesystem") && !resource.is("filesystem")) return;
    review.problem("fstype", file_system_problem(resource.parameter("fstype")));
    review.problem("directory", mount_point_problem(resource.parameter("directory"), review.own_files));
  }

  void create_storage(const ResourceConfig& resource, NewStorage& storage) const override {
    const std::string device = resource.parameter("device");
    if ((resource.is("Filesystem") || resource.is("filesystem")) && std::ranges::count(storage.devices, device) > 0)
      storage.commands.push_back({"mkfs." + resource.parameter("fstype"), device});
  }

  Checked grow(const ResourceConfig& resource, Growth& growth) const override {
    if (!resource.is("Filesystem") && !resource.is("filesystem")) return {};
    return grow_file_system(resource.parameter("directory"), growth);
  }

  void add_resources(Recipe& recipe) const override {
    const PlannedPool& pool = recipe.pool;
    if (pool.is_block || !pool.zfs.empty()) return;
    recipe.add("fs", "ocf:hapair:filesystem",
               {{"device", in_json(pool.block_device())},
                {"directory", in_json(pool.directory)},
                {"fstype", in_json(pool.file_system.empty() ? "xfs" : pool.file_system)}});
  }
};

}  // namespace

const TypeSetup& filesystem_setup() {
  static const FilesystemSetup kSetup;
  return kSetup;
}

}  // namespace hapair::cli
