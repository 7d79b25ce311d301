#include "agent/storage/holder_kernel.h"

#include <fmt/core.h>

#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/storage/mount_table.h"

namespace hapair::agent {
namespace {

// The paths in the first column of one of the kernel's tables.
std::set<std::string> paths_listed_in(const std::string& table) {
  std::set<std::string> paths;
  std::ifstream lines(table);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with('/')) paths.insert(unescaped_field(line.substr(0, line.find_first_of(" \t"))));
  }
  return paths;
}

// udev_path is optional, and only `info` has the file of a fileio backstore: "... File: PATH  Size: ...".
std::string backstore_path(const std::string& folder) {
  constexpr std::string_view kLabel = " File: ";
  const std::string info = value_in(folder + "info");
  const std::size_t label = info.find(kLabel);
  if (label == std::string::npos) return value_in(folder + "udev_path");
  const std::string rest = info.substr(label + kLabel.size());
  return rest.substr(0, rest.rfind("  Size: "));
}

void add_overlay_layers(const std::string& pid, std::vector<KernelUser>& users) {
  for (const MountEntry& mount : read_mount_table(pid)) {
    std::istringstream options(mount.type == "overlay" ? mount.super_options : "");
    for (std::string option; std::getline(options, option, ',');) {
      std::istringstream layers(option.substr(option.find('=') + 1));
      for (std::string layer; std::getline(layers, layer, ':');) {
        if (layer.starts_with('/'))
          users.push_back({layer, "a layer of the overlay at " + mount.point + in_namespace_of(pid)});
      }
    }
  }
}

}  // namespace

std::vector<KernelUser> backing_paths() {
  std::vector<KernelUser> users;
  for (const std::string& folder : paths_matching("/sys/block/loop*/loop")) {
    const std::filesystem::path loop = std::filesystem::path(folder).parent_path();
    users.push_back({value_in(folder + "/backing_file"), "attached to /dev/" + loop.filename().string(),
                     value_in(loop / "ro") == "0"});
  }
  for (const std::string& folder : paths_matching("/sys/kernel/config/target/core/*_*/*/"))
    users.push_back({backstore_path(folder), "exported by LIO (" + folder + ")", true});
  for (const std::string& folder : paths_matching("/sys/kernel/config/nvmet/subsystems/*/namespaces/*")) {
    if (value_in(folder + "/enable") == "1")
      users.push_back({value_in(folder + "/device_path"), "exported by nvmet (" + folder + ")", true});
  }
  return users;
}

std::vector<KernelUser> kernel_users() {
  std::vector<KernelUser> users = backing_paths();
  for (const std::string& path : paths_listed_in("/proc/swaps")) users.push_back({path, "in use as swap"});
  for (const std::string& path : paths_listed_in("/proc/fs/nfs/exports"))
    users.push_back({path, "exported by this node's own NFS server (see exportfs)"});
  for (const std::string& pid : one_process_per_namespace()) add_overlay_layers(pid, users);
  return users;
}

std::string process_title(const std::string& pid) {
  return fmt::format("process {} ({})", pid, value_in("/proc/" + pid + "/comm"));
}

std::vector<std::string> one_process_per_namespace() {
  std::vector<std::string> processes = names_in("/proc");
  std::erase_if(processes, [](const std::string& name) { return !parse_number<int>(name); });
  processes.insert(processes.begin(), "self");
  std::set<std::string> namespaces;
  std::erase_if(processes, [&namespaces](const std::string& pid) {
    std::error_code ignored;
    return !namespaces.insert(std::filesystem::read_symlink("/proc/" + pid + "/ns/mnt", ignored)).second;
  });
  return processes;
}

std::string in_namespace_of(const std::string& pid) {
  return pid == "self" ? "" : " in the mount namespace of " + process_title(pid);
}

}  // namespace hapair::agent
