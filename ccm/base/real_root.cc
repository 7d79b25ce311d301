#include "ccm/base/real_root.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace hapair {

void mark_as_storage_daemon(char** argv) { argv[0][0] = '@'; }

RealRoot::RealRoot() : proc_(::open("/proc", O_PATH | O_DIRECTORY | O_CLOEXEC)) {}

std::expected<void, std::string> RealRoot::follow() const {
  const Fd root(::openat(proc_.get(), "1/root", O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!root.valid()) return std::unexpected(errno_text("the root of process 1"));
  if (::fchdir(root.get()) != 0 || ::chroot(".") != 0) return std::unexpected(errno_text("chroot to process 1's root"));
  return {};
}

bool RealRoot::differs() const {
  struct stat own{};
  struct stat first{};
  return ::stat("/", &own) == 0 && ::fstatat(proc_.get(), "1/root", &first, 0) == 0 &&
         (own.st_dev != first.st_dev || own.st_ino != first.st_ino);
}

}  // namespace hapair
