#include "ccm/client/not_inherited.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <mutex>
#include <set>

namespace hapair::ccm {
namespace {

struct Kept {
  std::mutex mutex;
  std::multiset<int> fds;
};

// Never destroyed, because a client may be closed during exit().
Kept& kept() {
  static Kept* const instance = new Kept;
  return *instance;
}

void replace_in_child() {
  const int unused = kept().fds.empty() ? -1 : ::eventfd(0, EFD_CLOEXEC);
  for (const int fd : kept().fds) (void)::dup3(unused, fd, O_CLOEXEC);
  if (unused >= 0) ::close(unused);
  kept().mutex.unlock();
}

}  // namespace

std::shared_ptr<void> keep_from_children(int fd) {
  static std::once_flag installed;
  std::call_once(installed, [] {
    (void)::pthread_atfork([] { kept().mutex.lock(); }, [] { kept().mutex.unlock(); }, replace_in_child);
  });
  const std::scoped_lock lock(kept().mutex);
  return {&kept(), [at = kept().fds.insert(fd)](Kept* all) {
            const std::scoped_lock removal(all->mutex);
            all->fds.erase(at);
          }};
}

}  // namespace hapair::ccm
