#include "agent/tools/drills/scarcity.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <fstream>
#include <functional>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "ccm/base/fd.h"
#include "ccm/client/client.h"

namespace hapair::drills {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// A child of the guardian that causes the fault, and exits with the guardian.
class Helper final : public FaultInjector {
 public:
  // The child calls `ready` once, with an error or an empty string, and returns when `wait` returns false.
  struct Guardian {
    int fd;
    void ready(const std::string& problem = "") const {
      const std::string line = problem + "\n";
      static_cast<void>(!::write(fd, line.data(), line.size()));
    }
    // Returns false when the fault should end.
    [[nodiscard]] bool wait(Duration time) const {
      pollfd wait{.fd = fd, .events = POLLIN, .revents = 0};
      return ::poll(&wait, 1, static_cast<int>(time / milliseconds(1))) == 0;
    }
  };
  using Work = std::function<void(const Guardian&)>;
  Helper(Work work, Duration wait_limit) : work_(std::move(work)), wait_limit_(wait_limit) {}
  ~Helper() override { end(); }

  Done inject() override {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
      return std::unexpected(errno_text("socketpair"));
    }
    Fd own(ends[0]);
    Fd other(ends[1]);
    child_ = ::fork();
    if (child_ == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      own = Fd();
      work_({other.get()});
      ::_exit(0);
    }
    if (child_ < 0) return std::unexpected(errno_text("fork"));
    guardian_ = std::move(own);
    other = Fd();
    pollfd wait{.fd = guardian_.get(), .events = POLLIN, .revents = 0};
    std::array<char, 512> output_text{};
    if (::poll(&wait, 1, static_cast<int>(wait_limit_ / milliseconds(1))) != 1) {
      return std::unexpected(std::string("injecting the fault timed out"));
    }
    const ssize_t n = ::read(guardian_.get(), output_text.data(), output_text.size());
    if (n == 1) return {};
    return std::unexpected(n > 1 ? std::string(output_text.data(), static_cast<std::size_t>(n - 1))
                                 : std::string("the process that injects the fault was killed"));
  }
  Done undo() override {
    const bool ended = child_ > 0 && ::waitpid(child_, nullptr, WNOHANG) == child_;
    if (ended) child_ = -1;
    end();
    if (!ended) return {};
    return std::unexpected(
        std::string("the process that injects the fault was killed early, possibly by the out-of-memory killer"));
  }

 private:
  void end() {
    guardian_ = Fd();
    const pid_t child = std::exchange(child_, -1);
    if (child <= 0) return;
    for (int i = 0; i < 50; ++i) {
      if (::waitpid(child, nullptr, WNOHANG) != 0) return;
      std::this_thread::sleep_for(milliseconds(10));
    }
    ::kill(child, SIGKILL);
    ::waitpid(child, nullptr, 0);
  }

  Work work_;
  Duration wait_limit_;
  Fd guardian_;
  pid_t child_ = -1;
};

void count(const Helper::Guardian& guardian) {
  std::vector<pid_t> more;
  const unsigned processes = 2 * std::max(1U, std::thread::hardware_concurrency());
  for (unsigned i = 0; i < processes; ++i) {
    const pid_t pid = ::fork();
    if (pid == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      for (volatile std::uint64_t turns = 0;;) turns = turns + 1;
    }
    if (pid > 0) more.push_back(pid);
  }
  guardian.ready(more.size() == processes ? "" : errno_text("fork"));
  while (guardian.wait(seconds(1))) {
  }
  for (const pid_t pid : more) ::kill(pid, SIGKILL);
}

// A field of /proc/meminfo, in KiB.
std::uint64_t memory_of(std::string_view name) {
  std::ifstream lines("/proc/meminfo");
  std::uint64_t kib = 0;
  for (std::string word; lines >> word;) {
    if (word == name && lines >> kib) return kib;
  }
  return 0;
}

void take_memory(const Helper::Guardian& guardian) {
  constexpr std::size_t kPiece = std::size_t{16} << 20;
  std::ofstream("/proc/self/oom_score_adj") << 1000;
  const std::uint64_t leave = memory_of("MemTotal:") / 20;
  std::vector<void*> pieces;
  const auto take_more = [&] {
    while (memory_of("MemAvailable:") > leave + kPiece / 1024 && guardian.wait(Duration{})) {
      void* piece = ::mmap(nullptr, kPiece, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
      if (piece == MAP_FAILED) return;
      std::memset(piece, 1, kPiece);
      pieces.push_back(piece);
    }
  };
  take_more();
  guardian.ready();
  // Touch swapped pages again, and take memory that others have freed.
  while (guardian.wait(milliseconds(500))) {
    for (void* piece : pieces) std::memset(piece, 2, kPiece);
    take_more();
  }
}

void stand_still(const std::string& ccm_socket, const Helper::Guardian& guardian) {
  constexpr Duration kBeat = milliseconds(50);
  auto client = ccm::Client::connect(ccm_socket, "drill", kBeat, seconds(2));
  if (!client) return guardian.ready(client.error().text);
  const auto tell = [&client](std::uint32_t outstanding) {
    client->progress({.completed = 1, .outstanding = outstanding, .stall_limit = kStallLimit});
    client->beat();
  };
  tell(1);
  guardian.ready();
  while (guardian.wait(kBeat)) tell(1);
  tell(0);
  client->leave();
}

// The file is unlinked before it grows, so the space is freed however the guardian or the node ends.
class DiskInjector final : public FaultInjector {
 public:
  explicit DiskInjector(std::string folder) : path_(std::move(folder) + "/drill-fills-this-disk") {}
  Done inject() override {
    file_ = Fd(::open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
    if (!file_.valid() || ::unlink(path_.c_str()) != 0) return std::unexpected(errno_text(path_));
    struct statvfs whole{};
    if (::fstatvfs(file_.get(), &whole) != 0) return std::unexpected(errno_text(path_));
    const auto most = static_cast<off_t>(whole.f_blocks * whole.f_frsize);
    off_t at = 0;
    // Allocate all free space, halving the step whenever it no longer fits.
    for (off_t step = off_t{1} << 30; step >= 4096 && at < most;) {
      if (::fallocate(file_.get(), 0, at, step) == 0) {
        at += step;
      } else if (errno == ENOSPC || errno == EDQUOT || errno == EFBIG) {
        step /= 2;
      } else if (errno != EINTR) {
        return std::unexpected(errno_text(path_));
      }
    }
    return {};
  }
  Done undo() override {
    file_ = Fd();
    return {};
  }

 private:
  std::string path_;
  Fd file_;
};

class ClockInjector final : public FaultInjector {
 public:
  Done inject() override {
    before_ns_ = ahead_ns();
    return shift(kAhead.count());
  }
  Done undo() override {
    if (!before_ns_) return {};
    const std::int64_t left_ns = ahead_ns() - *std::exchange(before_ns_, std::nullopt);
    return std::chrono::abs(Duration(left_ns)) < seconds(1) ? Done{} : shift(-left_ns);
  }

 private:
  static constexpr Duration kAhead = std::chrono::hours(1);

  // The wall clock minus CLOCK_BOOTTIME.
  static std::int64_t ahead_ns() {
    const SystemClock clock;
    return clock.wall_us() * 1000 - ns_of(clock.now());
  }
  static Done shift(std::int64_t by_ns) {
    constexpr std::int64_t kSecond = 1'000'000'000;
    timex change{};
    change.modes = ADJ_SETOFFSET | ADJ_NANO;
    change.time.tv_sec = by_ns / kSecond - (by_ns % kSecond < 0 ? 1 : 0);
    change.time.tv_usec = by_ns - change.time.tv_sec * kSecond;  // nanoseconds, by ADJ_NANO; never below 0
    if (::clock_adjtime(CLOCK_REALTIME, &change) >= 0) return {};
    return std::unexpected(errno_text("the wall clock could not be set"));
  }

  std::optional<std::int64_t> before_ns_;
};

}  // namespace

std::unique_ptr<FaultInjector> processor_injector() { return std::make_unique<Helper>(count, seconds(5)); }
std::unique_ptr<FaultInjector> memory_injector() { return std::make_unique<Helper>(take_memory, seconds(60)); }
std::unique_ptr<FaultInjector> clock_injector() { return std::make_unique<ClockInjector>(); }

std::unique_ptr<FaultInjector> stall_injector(const std::string& ccm_socket) {
  const auto work = [ccm_socket](const Helper::Guardian& guardian) { stand_still(ccm_socket, guardian); };
  return std::make_unique<Helper>(work, seconds(5));
}

std::expected<std::unique_ptr<FaultInjector>, std::string> disk_injector(const std::string& folder) {
  struct stat own{};
  struct stat above{};
  if (::stat(folder.c_str(), &own) != 0 || ::stat((folder + "/..").c_str(), &above) != 0) {
    return std::unexpected(errno_text(folder));
  }
  // Refuse btrfs and ZFS: their subvolumes share free space with others, and ZFS does not preallocate.
  struct statfs kind{};
  constexpr std::array<std::uint32_t, 2> kSharing{0x9123683e, 0x2fc12fc1};  // btrfs, ZFS
  const bool shares = ::statfs(folder.c_str(), &kind) != 0 ||
                      std::ranges::find(kSharing, static_cast<std::uint32_t>(kind.f_type)) != kSharing.end();
  if (own.st_dev != above.st_dev && !shares) return std::make_unique<DiskInjector>(folder);
  return std::unexpected(
      fmt::format("{} is not a separate file system, so filling it would affect other data", folder));
}

}  // namespace hapair::drills
