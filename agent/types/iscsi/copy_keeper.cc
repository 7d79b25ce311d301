#include "agent/types/iscsi/copy_keeper.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/fanotify.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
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
constexpr const char* kWriterName = "hapair-writer";
constexpr const char* kReserveName = "reserve";
constexpr std::uint64_t kReserveBytes = std::uint64_t{1} << 20U;

std::filesystem::path link_target(const std::string& link) {
  std::error_code ignored;
  return std::filesystem::read_symlink(link, ignored);
}

// An event does not show the mode of the open. Only kernel threads, which have no program, and open_in_turn() write.
bool is_writer(pid_t pid) {
  const std::string process = "/proc/" + std::to_string(pid);
  return link_target(process + "/exe").empty() || value_in(process + "/comm") == kWriterName;
}

void set_space_aside(const std::string& folder) {
  const std::string reserve = folder + "/" + kReserveName;
  if (path_exists(reserve) || is_nearly_full(folder)) return;
  std::ignore =
      ::fallocate(Fd(::open(reserve.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)).get(), 0, 0, kReserveBytes);
}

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
      if (is_nearly_full(previous_)) ::unlink((previous_ / kReserveName).c_str());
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
    is_writer(event.pid) ? waiting_.push_back(std::move(file)) : allow(file);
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
  set_space_aside(previous);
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

Fd open_in_turn(const std::string& file) {
  const std::string name = value_in("/proc/self/comm");
  ::prctl(PR_SET_NAME, kWriterName);
  Fd opened(::open(file.c_str(), O_WRONLY | O_CLOEXEC));
  ::prctl(PR_SET_NAME, name.c_str());
  return opened;
}

bool is_nearly_full(const std::string& folder) {
  struct statvfs space{};
  return ::statvfs(folder.c_str(), &space) == 0 && space.f_bavail * space.f_frsize < 2 * kReserveBytes;
}

}  // namespace hapair::block
