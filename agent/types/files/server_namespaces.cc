#include "agent/types/files/server_namespaces.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <filesystem>
#include <functional>
#include "agent/base/os/named_network.h"
#include "ccm/base/lock_file.h"

namespace hapair::files {
namespace {

// Repeats a failed attempt on each processor until one succeeds. Returns the last problem.
std::string on_any_processor(const std::function<std::string()>& attempt) {
  std::string problem = attempt();
  cpu_set_t allowed;
  if (problem.empty() || ::sched_getaffinity(0, sizeof allowed, &allowed) != 0) return problem;
  for (std::size_t processor = 0; processor < CPU_SETSIZE && !problem.empty(); ++processor) {
    cpu_set_t one{};
    CPU_SET(processor, &one);
    if (::sched_setaffinity(0, sizeof one, &one) == 0) problem = attempt();
  }
  ::sched_setaffinity(0, sizeof allowed, &allowed);
  return problem;
}

}  // namespace

ServerNamespaces::ServerNamespaces(const std::string& kind, const std::string& name)
    : name_(name),
      folder_("/run/hapair-" + kind),
      handle_(folder_ + "/" + name),
      node_(open_set("/proc/self/ns/net", "/proc/self/ns/")) {}

ServerNamespaces::Set ServerNamespaces::open_set(const std::string& network, const std::string& prefix) {
  const auto open = [](const std::string& path) { return Fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC)); };
  return {open(network), open(prefix + "uts"), open(prefix + "mnt")};
}

void ServerNamespaces::enter_set(const Set& set, Changes& changes) {
  for (const Fd& each : set) changes.check(::setns(each.get(), 0), "change the namespaces");
}

bool ServerNamespaces::exist() const {
  struct statfs info{};
  return ::statfs((handle_ + ".mnt").c_str(), &info) == 0 && info.f_type == NSFS_MAGIC;
}

// A server that 0.5.0 has started has a file.
std::string ServerNamespaces::owner() const {
  std::error_code error;
  const std::string linked = std::filesystem::read_symlink(handle_ + ".owner", error);
  return error ? content_of(handle_ + ".owner") : linked;
}

void ServerNamespaces::create(const std::string& owner, Changes& changes) const {
  const auto lock = lock_file(folder_ + ".start", std::chrono::seconds(30), "another server's start has not ended");
  changes.check(lock);
  changes.check(agent::create_network_namespace(name_));
  changes.make_folder(folder_);
  ::chmod(folder_.c_str(), 0700);
  // A mount namespace can only be bound below a private mount.
  if (!is_mount_point(folder_)) changes.bind(folder_, folder_);
  changes.check(::mount(nullptr, folder_.c_str(), nullptr, MS_PRIVATE, nullptr), "make " + folder_ + " private");
  ::umount2((handle_ + ".uts").c_str(), MNT_DETACH);  // of a start that was killed
  for (const char* suffix : {".uts", ".mnt"}) changes.write(handle_ + suffix, "");
  // A link needs no room on a full tmpfs.
  ::unlink((handle_ + ".owner").c_str());
  if (!owner.empty()) changes.link(owner, handle_ + ".owner");
  // A namespace can only be bound from one with a lower ID. Linux 6.18 has a range of IDs for each processor, so in a
  // container only some processors give an ID that is high enough.
  if (changes.ok()) changes.fail(on_any_processor([this] { return create_handles(); }));
}

std::string ServerNamespaces::create_handles() const {
  Changes changes;
  changes.check(::unshare(CLONE_NEWNS | CLONE_NEWUTS), "create the namespaces");
  if (!changes.ok()) return changes.problem();
  changes.check(::mount(nullptr, "/", nullptr, MS_SLAVE | MS_REC, nullptr), "separate the mounts from the node's");
  const Set created = open_set("/proc/self/ns/net", "/proc/self/ns/");
  leave(changes);
  changes.bind("/proc/self/fd/" + std::to_string(created[1].get()), handle_ + ".uts");
  changes.bind("/proc/self/fd/" + std::to_string(created[2].get()), handle_ + ".mnt");
  if (!changes.ok()) ::umount2((handle_ + ".uts").c_str(), MNT_DETACH);
  return changes.problem();
}

void ServerNamespaces::enter(Changes& changes) const {
  if (changes.ok()) enter_set(open_set("/run/netns/" + name_, handle_ + "."), changes);
}

void ServerNamespaces::leave(Changes& changes) const { enter_set(node_, changes); }

// The unmount is lazy, because a process may have a handle open.
void ServerNamespaces::remove() const {
  for (const char* suffix : {".mnt", ".uts"}) ::umount2((handle_ + suffix).c_str(), MNT_DETACH);
  for (const char* suffix : {".mnt", ".uts", ".owner", ".accounts", ".shares", ".refused"})
    ::unlink((handle_ + suffix).c_str());
}

}  // namespace hapair::files
