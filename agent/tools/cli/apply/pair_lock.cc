#include "agent/tools/cli/apply/pair_lock.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cerrno>
#include <chrono>
#include <thread>
#include "agent/tools/render/answer.h"
#include "ccm/config/accepted_config.h"

namespace hapair::cli {
namespace {

// Longer than hapair apply waits for starts, stops and health together.
constexpr Duration kLongestLockWait = std::chrono::minutes(6);

std::string pair_lock_path(const Common& common) { return ccm::run_dir_named_in(common.config) + "/change.lock"; }

}  // namespace

std::expected<PairLock, std::string> PairLock::take(const Common& common, const std::string& node,
                                                    const PairNode* partner) {
  const std::string path = pair_lock_path(common);
  ::mkdir(path.substr(0, path.rfind('/')).c_str(), 0755);
  Fd file(::open(path.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file.valid()) return std::unexpected(errno_text("cannot lock " + path));
  const SystemClock clock;
  const Instant start = clock.now();
  bool gives_way = false;
  for (bool told = false;; std::this_thread::sleep_for(std::chrono::milliseconds(300))) {
    std::string busy_node = node;
    if (gives_way || ::flock(file.get(), LOCK_EX | LOCK_NB) == 0) {
      auto theirs = partner == nullptr ? NodeIdentity() : partner->identify();
      if (!theirs) return std::unexpected(partner->name() + ": " + theirs.error());
      // The caller refuses an answer from this node itself.
      const bool is_free = !theirs->changing || theirs->node == node;
      if (is_free && !gives_way) return PairLock(std::move(file), std::move(*theirs));
      busy_node = partner->name();
      gives_way = !is_free && busy_node < node;
      if (gives_way) ::flock(file.get(), LOCK_UN);
    }
    if (clock.now() > start + kLongestLockWait)
      return std::unexpected("another command on " + busy_node + " is still changing the pair");
    if (!common.json && !std::exchange(told, true))
      print_error("Waiting for another command on " + busy_node + ", which is changing the pair");
  }
}

bool PairLock::is_taken_here(const Common& common) {
  const Fd file(::open(pair_lock_path(common).c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  return file.valid() && ::flock(file.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

}  // namespace hapair::cli
