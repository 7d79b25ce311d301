#include "agent/types/iscsi/copy_keeper.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/fanotify.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <csignal>
#include <deque>
#include <filesystem>
#include <tuple>
#include <utility>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/iscsi/registrations.h"
#include "ccm/base/lock_file.h"
#include "ccm/base/replace_file.h"

namespace hapair::block {
namespace {

constexpr const char* kKeeperRuns = "the process that copies the clients' reservations does not end";

std::filesystem::path link_target(const std::string& link) {
  std::error_code ignored;
  return std::filesystem::read_symlink(link, ignored);
}

bool is_kernel_thread(pid_t pid) { return link_target("/proc/" + std::to_string(pid) + "/exe").empty(); }

// Opening the file by its name would wait for this process.
std::string text_in(const Fd& file) {
  struct stat info{};
  std::string text(::fstat(file.get(), &info) == 0 ? static_cast<std::size_t>(info.st_size) : 0, '\0');
  text.resize(static_cast<std::size_t>(std::max<ssize_t>(::pread(file.get(), text.data(), text.size(), 0), 0)));
  return text;
}

class CopyKeeper {
 public:
  CopyKeeper(const Fd& events, std::string previous) : events_(events), previous_(std::move(previous)) {}

  // An open that fails later is not followed by a close, hence the timeout.
  [[noreturn]] void run() {
    constexpr int kLongestWriteMs = 120'000;
    while (true) {
      pollfd ready{events_.get(), POLLIN, 0};
      if (::poll(&ready, 1, is_writing_ ? kLongestWriteMs : -1) == 0) is_writing_ = false;
      if (ready.revents != 0) take_event();
      if (is_writing_ || waiting_.empty()) continue;
      save(waiting_.front());
      allow(waiting_.front());
      waiting_.pop_front();
      is_writing_ = true;
    }
  }

 private:
  void take_event() {
    fanotify_event_metadata event{};
    if (::read(events_.get(), &event, sizeof event) != sizeof event) return;
    Fd file(event.fd);
    if ((event.mask & FAN_CLOSE_WRITE) != 0) is_writing_ = false;
    if ((event.mask & FAN_OPEN_PERM) == 0) return;
    is_kernel_thread(event.pid) ? waiting_.push_back(std::move(file)) : allow(file);
  }

  // An older copy would undo changes, so none is better. LIO would acknowledge the command even if its open failed.
  void save(const Fd& file) const {
    const std::string text = text_in(file);
    const std::string copy = previous_ / link_target("/proc/self/fd/" + std::to_string(file.get())).filename();
    if (is_complete(text) && !replace_entry(copy, text, Durability::on_disk)) std::ignore = ::truncate(copy.c_str(), 0);
  }

  void allow(const Fd& file) const {
    const fanotify_response response{file.get(), FAN_ALLOW};
    std::ignore = ::write(events_.get(), &response, sizeof response);
  }

  const Fd& events_;
  std::filesystem::path previous_;
  std::deque<Fd> waiting_;
  bool is_writing_ = false;
};

void leave_agent() {
  ::setsid();
  ::prctl(PR_SET_NAME, "hapair-keeper");
  std::ignore = ::chdir("/");
  const Fd nothing(::open("/dev/null", O_RDWR | O_CLOEXEC));
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::dup2(nothing.get(), stream);
}

}  // namespace

Outcome start_copy_keeper(const std::string& current, const std::string& previous, const std::string& lock_path) {
  const auto lock = lock_file(lock_path, Duration{}, kKeeperRuns);
  if (!lock) return lock.error() == kKeeperRuns ? Outcome() : std::unexpected(lock.error());
  const Fd events(::fanotify_init(FAN_CLASS_CONTENT | FAN_CLOEXEC | FAN_NONBLOCK, O_RDONLY | O_CLOEXEC));
  if (!events.valid() ||
      ::fanotify_mark(events.get(), FAN_MARK_ADD, FAN_OPEN_PERM | FAN_CLOSE_WRITE | FAN_EVENT_ON_CHILD, AT_FDCWD,
                      current.c_str()) != 0)
    return std::unexpected(errno_text("cannot watch " + current));
  // The child closes its end once a stop can find it, and the end of the agent's process group cannot hit it.
  std::array<int, 2> ends{-1, -1};
  const bool prepared = ::ftruncate(lock->get(), 0) == 0 && ::pipe2(ends.data(), O_CLOEXEC) == 0;
  const Fd parents_end(ends[0]);
  Fd childs_end(ends[1]);
  const pid_t child = prepared ? ::fork() : -1;
  if (child < 0) return std::unexpected(errno_text("cannot watch " + current));
  if (child > 0) {
    childs_end.reset();
    char nothing = 0;
    std::ignore = ::read(parents_end.get(), &nothing, 1);
    return {};
  }
  const std::string pid = std::to_string(::getpid());
  if (::write(lock->get(), pid.data(), pid.size()) < 0) ::_exit(1);
  leave_agent();
  childs_end.reset();
  CopyKeeper(events, previous).run();
}

Outcome stop_copy_keeper(const std::string& lock_path) {
  if (!path_exists(lock_path)) return {};
  if (!lock_file(lock_path, Duration{}, kKeeperRuns)) {
    if (const auto pid = parse_number<pid_t>(value_in(lock_path)); pid > 1) ::kill(*pid, SIGKILL);
    if (const auto ended = lock_file(lock_path, std::chrono::seconds(20), kKeeperRuns); !ended)
      return std::unexpected(ended.error());
  }
  ::unlink(lock_path.c_str());
  return {};
}

}  // namespace hapair::block
