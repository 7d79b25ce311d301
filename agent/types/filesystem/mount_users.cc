#include "agent/types/filesystem/mount_users.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/files/settings.h"

namespace hapair::files {
namespace {

using Mounts = std::vector<agent::MountEntry>;

// The path alone is not enough, because a container may have another file system there.
bool leads_into(const std::string& link, const Mounts& mounts) {
  std::error_code ignored;
  const std::string path = std::filesystem::read_symlink(link, ignored);
  struct statx info{};
  return std::ranges::any_of(mounts, [&path](const auto& mount) { return lies_in(path, mount.point); }) &&
         ::statx(AT_FDCWD, link.c_str(), AT_STATX_DONT_SYNC, STATX_MNT_ID, &info) == 0 &&
         std::ranges::count(mounts, info.stx_mnt_id, &agent::MountEntry::id) > 0;
}

bool uses(const std::string& process, const Mounts& mounts) {
  const auto has_link = [&](const std::string& folder, const std::vector<std::string>& names) {
    return std::ranges::any_of(names, [&](const std::string& name) { return leads_into(folder + name, mounts); });
  };
  return has_link(process, {"cwd", "root", "exe"}) || has_link(process + "fd/", names_in(process + "fd")) ||
         has_link(process + "map_files/", names_in(process + "map_files"));
}

}  // namespace

std::vector<pid_t> users_of(const Mounts& mounts) {
  std::vector<pid_t> users;
  for (const std::string& name : names_in("/proc")) {
    const pid_t pid = parse_number<pid_t>(name).value_or(1);
    if (pid != 1 && pid != ::getpid() && uses("/proc/" + name + "/", mounts)) users.push_back(pid);
  }
  return users;
}

}  // namespace hapair::files
