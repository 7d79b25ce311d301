#include "ccm/boot/confinement.h"

#include <fcntl.h>
#include <seccomp.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <memory>

#include "ccm/base/fd.h"

namespace hapair::ccm {
namespace {

// A process with threads cannot join a mount namespace, so chroot into the service's root instead.
std::expected<void, std::string> take_file_system_view(pid_t service) {
  const std::string folder = "/proc/" + std::to_string(service);
  Fd mounts(::open((folder + "/ns/mnt").c_str(), O_RDONLY | O_CLOEXEC));
  const Fd root(::open((folder + "/root").c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!mounts.valid() || !root.valid() || ::fchdir(root.get()) != 0 || ::chroot(".") != 0) {
    return std::unexpected(errno_text(folder + "/root"));
  }
  (void)mounts.release();  // keeps the namespace's mounts after `service` has exited
  return {};
}

// Loading the filter also sets no_new_privs.
std::expected<void, std::string> filter_system_calls() {
  const std::unique_ptr<void, decltype(&::seccomp_release)> filter(::seccomp_init(SCMP_ACT_ALLOW), &::seccomp_release);
  if (!filter) return std::unexpected("seccomp: out of memory");
  int result = ::seccomp_attr_set(filter.get(), SCMP_FLTATR_CTL_TSYNC, 1);
  const auto deny = [&](int error, int call, scmp_arg_cmp argument) {
    const auto action = SCMP_ACT_ERRNO(static_cast<unsigned>(error));
    if (result == 0) result = ::seccomp_rule_add_array(filter.get(), action, call, 1, &argument);
  };
  const auto deny_flags = [&](int call, scmp_datum_t flags) {
    deny(EPERM, call, {2, SCMP_CMP_MASKED_EQ, flags, flags});
  };
  deny_flags(SCMP_SYS(mmap), PROT_WRITE | PROT_EXEC);
  deny_flags(SCMP_SYS(mprotect), PROT_EXEC);
  deny_flags(SCMP_SYS(pkey_mprotect), PROT_EXEC);
  deny_flags(SCMP_SYS(shmat), SHM_EXEC);
  for (scmp_datum_t family = 0; family < AF_NETLINK; ++family) {
    if (family == AF_UNIX || family == AF_INET || family == AF_INET6) continue;
    deny(EAFNOSUPPORT, SCMP_SYS(socket), {0, SCMP_CMP_EQ, family, 0});
  }
  deny(EAFNOSUPPORT, SCMP_SYS(socket), {0, SCMP_CMP_GT, AF_NETLINK, 0});
  if (result == 0) result = ::seccomp_load(filter.get());
  if (result != 0) return std::unexpected(std::string("seccomp: ") + std::strerror(-result));
  return {};
}

}  // namespace

std::expected<void, std::string> confine_like(pid_t service) {
  const auto viewed = take_file_system_view(service);
  const auto filtered = filter_system_calls();
  return viewed ? filtered : viewed;
}

}  // namespace hapair::ccm
