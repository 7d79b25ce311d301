#include "agent/base/os/named_network.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <cstring>
#include "ccm/base/check.h"
#include "ccm/base/fd.h"
#include "ccm/base/lock_file.h"

namespace hapair::agent {
namespace {

constexpr const char* kNamespaceFolder = "/run/netns";

// A shared mount lets a later removal reach every mount namespace.
bool share_namespace_folder() {
  const auto share = [] { return ::mount(nullptr, kNamespaceFolder, nullptr, MS_SHARED | MS_REC, nullptr) == 0; };
  ::mkdir(kNamespaceFolder, 0755);
  return share() || (::mount(kNamespaceFolder, kNamespaceFolder, nullptr, MS_BIND | MS_REC, nullptr) == 0 && share());
}

bool bring_loopback_up() {
  const Fd socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  std::memcpy(&request.ifr_name, "lo", sizeof "lo");
  request.ifr_flags = IFF_UP | IFF_LOOPBACK;
  return ::ioctl(socket.get(), SIOCSIFFLAGS, &request) == 0;
}

}  // namespace

std::expected<void, std::string> create_network_namespace(const std::string& name) {
  const auto lock = lock_file("/run/hapair-netns.lock", std::chrono::seconds(30), "another namespace is being created");
  if (!lock) return std::unexpected(lock.error());
  const std::string path = kNamespaceFolder + ("/" + name);
  if (struct statfs info{}; ::statfs(path.c_str(), &info) == 0 && info.f_type == NSFS_MAGIC) return {};
  const Fd home(::open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC));
  const std::string failure = "cannot create the network namespace " + name;
  if (!home.valid() || !share_namespace_folder() ||
      !Fd(::open(path.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0)).valid() || ::unshare(CLONE_NEWNET) != 0)
    return std::unexpected(errno_text(failure));
  std::expected<void, std::string> created;
  if (!bring_loopback_up() || ::mount("/proc/self/ns/net", path.c_str(), nullptr, MS_BIND, nullptr) != 0)
    created = std::unexpected(errno_text(failure));
  const bool returned = ::setns(home.get(), CLONE_NEWNET) == 0;
  HAPAIR_CHECK(returned, "a thread returns to the namespace that it came from");
  return created;
}

}  // namespace hapair::agent
