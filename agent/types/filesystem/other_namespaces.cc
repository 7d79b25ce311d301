#include "agent/types/filesystem/other_namespaces.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>
#include <filesystem>
#include <map>
#include <utility>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/filesystem/mount_id.h"

namespace hapair::files {
namespace {

constexpr const char* kOwnNamespace = "/proc/self/ns/mnt";

// While `work` runs, the current folder is this node's /proc. The namespace's owner controls every absolute path.
void work_inside(const Fd& handle, const std::function<void()>& work) {
  const Fd own(::open(kOwnNamespace, O_RDONLY | O_CLOEXEC));
  const Fd root(::open("/", O_PATH | O_CLOEXEC));
  const Fd proc(::open("/proc", O_PATH | O_CLOEXEC));
  if (!own.valid() || !root.valid() || ::setns(handle.get(), CLONE_NEWNS) != 0) return;
  if (::fchdir(proc.get()) == 0) work();
  if (::setns(own.get(), CLONE_NEWNS) != 0 || ::fchdir(root.get()) != 0 || ::chroot(".") != 0) ::_exit(1);
}

std::string link_in_proc(const Fd& file) { return "self/fd/" + std::to_string(file.get()); }

// Only within work_inside(). Invalid if the path leads to another mount.
Fd top_of(const agent::MountEntry& mount) {
  Fd top(::open(mount.point.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  return mount_id_of(top, ".") == mount.id ? std::move(top) : Fd();
}

// "mnt:[4026531841]", or empty if the link leads to something else.
std::string namespace_name(const std::string& link) {
  std::error_code ignored;
  const std::string name = std::filesystem::read_symlink(link, ignored);
  return name.starts_with("mnt:[") ? name : "";
}

// A process may have replaced its descriptor with a device, which root must not open.
Fd open_namespace(const std::string& name, const std::vector<std::string>& links) {
  for (const std::string& link : links) {
    const Fd found(::open(link.c_str(), O_PATH | O_CLOEXEC));
    if (const std::string path = "/proc/" + link_in_proc(found); namespace_name(path) == name)
      return Fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  }
  return {};
}

struct References {
  std::vector<std::string> links;
  std::set<pid_t> processes;
};

std::map<std::string, References> namespaces_of_processes() {
  std::map<std::string, References> found;
  for (const std::string& process : names_in("/proc")) {
    const std::optional<pid_t> pid = parse_number<pid_t>(process);
    if (!pid) continue;
    for (const auto& [part, rest] : {std::pair("/task/", "/ns/mnt"), std::pair("/fd/", "")}) {
      const std::string folder = "/proc/" + process + part;
      for (const std::string& entry : names_in(folder)) {
        const std::string link = folder + entry + rest;
        const std::string name = namespace_name(link);
        if (name.empty()) continue;
        found[name].links.push_back(link);
        found[name].processes.insert(*pid);
      }
    }
  }
  return found;
}

// Adds the namespaces that are bound in it to `bound`. The kernel allows no circle of them.
void read_mounts(MountNamespace& space, std::set<std::string>& seen, std::vector<MountNamespace>& bound) {
  work_inside(space.handle, [&] {
    if (!seen.insert(namespace_name("self/ns/mnt")).second) return;
    space.mounts = agent::read_mount_table("self", ".");
    for (const agent::MountEntry& mount : space.mounts) {
      if (mount.type == "nsfs")
        bound.push_back({Fd(::open(link_in_proc(top_of(mount)).c_str(), O_RDONLY | O_CLOEXEC)), space.keepers});
    }
  });
}

}  // namespace

bool MountNamespace::detach(const agent::MountEntry& mount) const {
  bool detached = false;
  work_inside(handle, [&] {
    const Fd top = top_of(mount);
    const std::string path = link_in_proc(top);
    // If the mounts below it stayed shared, the node would lose their peers too.
    detached = top.valid() && ::mount(nullptr, path.c_str(), nullptr, MS_PRIVATE | MS_REC, nullptr) == 0 &&
               ::umount2(path.c_str(), MNT_DETACH) == 0;
  });
  return detached;
}

void for_other_namespaces(const std::function<void(const MountNamespace&)>& visit) {
  const std::string own = namespace_name(kOwnNamespace);
  std::set<std::string> seen;
  std::vector<MountNamespace> bound;
  for (const auto& [name, references] : namespaces_of_processes()) {
    MountNamespace space{open_namespace(name, references.links),
                         name == own ? std::set<pid_t>() : references.processes};
    read_mounts(space, seen, bound);
    if (name != own) visit(space);
  }
  while (!bound.empty()) {
    MountNamespace space = std::move(bound.back());
    bound.pop_back();
    read_mounts(space, seen, bound);
    visit(space);
  }
}

}  // namespace hapair::files
