#include "ccm/base/lock_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

namespace hapair {

std::expected<Fd, std::string> lock_file(const std::string& path, Duration wait_limit, const std::string& busy) {
  constexpr useconds_t kPauseUs = 20'000;
  Fd lock(::open(path.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!lock.valid()) return std::unexpected(errno_text(path));
  const SystemClock clock;
  for (const Instant end = clock.now() + wait_limit; ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0; ::usleep(kPauseUs)) {
    if (clock.now() >= end) return std::unexpected(busy);
  }
  return lock;
}

}  // namespace hapair
