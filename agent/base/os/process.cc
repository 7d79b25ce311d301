#include "agent/base/os/process.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstring>
#include <expected>
#include <utility>

#include "agent/base/os/capture.h"
#include "agent/base/os/file_trust.h"
#include "agent/base/os/printable.h"
#include "agent/base/os/process_table.h"
#include "agent/base/os/spawn.h"
#include "ccm/base/check.h"

namespace hapair::agent {
namespace {

struct Pipe {
  Fd read_end;
  Fd write_end;
};

std::expected<Pipe, int> make_pipe() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return std::unexpected(errno);
  Pipe pipe{Fd(ends[0]), Fd(ends[1])};
  // Only the read end is non-blocking, because the child expects ordinary blocking descriptors.
  if (::fcntl(pipe.read_end.get(), F_SETFL, O_NONBLOCK) != 0) return std::unexpected(errno);
  return pipe;
}

// A memfd, so that a child that does not read cannot block the writer.
std::expected<Fd, int> file_of(const std::string& bytes) {
  Fd fd(::memfd_create("hapair-child-input", MFD_CLOEXEC));
  if (!fd.valid()) return std::unexpected(errno);
  std::size_t at = 0;
  while (at < bytes.size()) {
    const ssize_t n = ::write(fd.get(), bytes.data() + at, bytes.size() - at);
    if (n < 0) return std::unexpected(errno);
    at += static_cast<std::size_t>(n);
  }
  if (::lseek(fd.get(), 0, SEEK_SET) != 0) return std::unexpected(errno);
  return fd;
}

struct Spawned {
  int pid = 0;
  Fd pidfd;
  Fd out;
  Fd err;
};

std::expected<Spawned, int> spawn_with_pipes(const ProcessSpec& spec) {
  auto input = file_of(spec.input);
  if (!input) return std::unexpected(input.error());
  auto out = make_pipe();
  if (!out) return std::unexpected(out.error());
  auto err = make_pipe();
  if (!err) return std::unexpected(err.error());
  const auto pid = spawn({.argv = spec.argv,
                          .environment = spec.environment,
                          .in = input->get(),
                          .out = out->write_end.get(),
                          .err = err->write_end.get(),
                          .isolated = !spec.attached,
                          .keep_priority = spec.urgent});
  if (!pid) return std::unexpected(pid.error());
  Spawned spawned;
  spawned.pid = *pid;
  spawned.pidfd = Fd(static_cast<int>(::syscall(SYS_pidfd_open, spawned.pid, 0)));
  if (!spawned.pidfd.valid()) {
    const int pidfd_error = errno;
    ::kill(spec.attached ? spawned.pid : -spawned.pid, SIGKILL);
    ::waitpid(spawned.pid, nullptr, 0);
    return std::unexpected(pidfd_error);
  }
  spawned.out = std::move(out->read_end);
  spawned.err = std::move(err->read_end);
  return spawned;
}

std::string refusal_of(const ProcessSpec& spec) {
  for (const std::string& script : spec.scripts) {
    if (const auto trusted = check_trusted(script); !trusted) return trusted.error();
  }
  return {};
}

// Call only before the child is reaped, because its group ID may be reused afterwards.
void signal_group(int pid, int signal) { ::kill(-pid, signal); }

// The polling interval for a killed process group, which has no descriptor to wait on.
constexpr Duration kRepollDelay = std::chrono::milliseconds(5);
// How often a patient program is sampled in the time of one timeout.
constexpr int kSamples = 20;

}  // namespace

std::vector<std::string> usual_environment(std::vector<std::string> more) {
  more.insert(more.begin(), {"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C"});
  return more;
}

std::string objection_of(const ProcessResult& result, std::string_view program) {
  std::string words = printable_line(last_line(result.err));
  if (words.empty()) words = printable_line(last_line(result.out));
  switch (result.end) {
    case ProcessResult::End::exited:
      if (words.empty()) words = std::string(program) + " exited with code " + std::to_string(result.code);
      return words;
    case ProcessResult::End::signalled:
      return std::string(program) + " was killed by " + signal_name(result.code);
    case ProcessResult::End::timed_out:
    case ProcessResult::End::could_not_start:
      return result.reason;
  }
  return words;
}

class SystemProcess final : public RunningProcess {
 public:
  SystemProcess(SystemProcessRunner& runner, ProcessSpec spec, ProcessRunner::Done done)
      : runner_(&runner), spec_(std::move(spec)), done_(std::move(done)) {
    result_.started_at = runner.clock_->now();
    token_ = runner.ledger_.begin(spec_.what);
    if (!token_.empty()) spec_.environment.push_back(ActionLedger::setting_of(token_));
    const std::string refusal = refusal_of(spec_);
    auto spawned = refusal.empty() ? spawn_with_pipes(spec_) : std::unexpected(EACCES);
    if (!spawned) {
      result_.end = ProcessResult::End::could_not_start;
      result_.code = spawned.error();
      result_.reason =
          spec_.argv[0] + " could not be started: " + (refusal.empty() ? std::strerror(spawned.error()) : refusal);
      timer_ = call_soon(runner.loop_, on_not_started, this);
      return;
    }
    pid_ = spawned->pid;
    runner.ledger_.runs(token_, pid_);
    pidfd_ = std::move(spawned->pidfd);
    out_.fd = std::move(spawned->out);
    err_.fd = std::move(spawned->err);
    for (Stream* stream : {&out_, &err_}) {
      if (spec_.whole_output) stream->capture = Capture(SIZE_MAX);
      stream->source = watch_fd(runner.loop_, stream->fd.get(), EPOLLIN, on_readable, stream);
    }
    ended_ = watch_fd(runner.loop_, pidfd_.get(), EPOLLIN, on_ended, this);
    sampled_at_ = result_.started_at;
    timer_ = call_at(runner.loop_, next_check(), on_timer, this);
  }

  ~SystemProcess() override {
    if (pid_ == 0) return;
    signal_group(pid_, spec_.interrupt && stage_ == Stage::running ? SIGINT : SIGKILL);
    ended_.reset();
    runner_->linger(pid_, std::move(pidfd_));
  }

  void end_within(Duration time) override {
    if (pid_ == 0 || stage_ != Stage::running) return;
    spec_.timeout = std::min(deadline(), runner_->clock_->now() + time) - result_.started_at;
    spec_.patient = false;
    excused_ = {};
    call_again_at(timer_, deadline());
  }

 private:
  enum class Stage : std::uint8_t { running, terminated, killed, leaderless };

  struct Stream {
    Fd fd;
    EventSource source;
    Capture capture{kCaptureBytes};
  };

  [[nodiscard]] Instant deadline() const { return result_.started_at + spec_.timeout + excused_; }
  [[nodiscard]] Instant next_check() const {
    return spec_.patient ? std::min(deadline(), sampled_at_ + spec_.timeout / kSamples) : deadline();
  }

  // Returns whether the program has time left.
  bool sample(Instant now) {
    const Duration passed = now - std::exchange(sampled_at_, now);
    if (wants_cpu(pid_)) excused_ = std::min(excused_ + passed, (kLongestPatience - 1) * spec_.timeout);
    return now < deadline();
  }

  // Returns true if more data may be available without waiting.
  static bool read_some(Stream& stream) {
    std::array<char, 65536> bytes;
    const ssize_t n = ::read(stream.fd.get(), bytes.data(), bytes.size());
    if (n > 0) {
      stream.capture.add({bytes.data(), static_cast<std::size_t>(n)});
      return true;
    }
    if (n < 0 && errno == EINTR) return true;
    if (n < 0 && errno == EAGAIN) return false;
    stream.source.reset();  // EOF
    return false;
  }

  static int on_readable(sd_event_source*, int, std::uint32_t, void* context) {
    read_some(*static_cast<Stream*>(context));
    return 0;
  }

  // A pipe holds at most 1 MiB. The limit stops a flood from a process that was left behind.
  static void read_rest(Stream& stream) {
    for (int i = 0; i < 32 && stream.source != nullptr && read_some(stream); ++i) continue;
  }

  static int on_ended(sd_event_source*, int, std::uint32_t, void* context) {
    auto* self = static_cast<SystemProcess*>(context);
    // Kill the rest of a timed-out group before reaping the child, while the group ID cannot have been reused.
    if (self->stage_ != Stage::running) signal_group(self->pid_, SIGKILL);
    siginfo_t info{};
    if (::waitid(P_PIDFD, static_cast<id_t>(self->pidfd_.get()), &info, WEXITED | WNOHANG) != 0 || info.si_pid == 0) {
      return 0;
    }
    const int group = std::exchange(self->pid_, 0);
    self->ended_.reset();
    if (self->stage_ == Stage::running) {
      self->result_.end = info.si_code == CLD_EXITED ? ProcessResult::End::exited : ProcessResult::End::signalled;
      self->result_.code = info.si_status;
      self->finish();
      return 0;
    }
    self->stage_ = Stage::leaderless;
    self->group_ = group;
    self->give_up_at_ = self->runner_->clock_->now() + kGiveUpAfter;
    self->wait_for_group();
    return 0;
  }

  // The group's processes were killed, but one that is inside a system call exits only when the call returns.
  void wait_for_group() {
    const Instant now = runner_->clock_->now();
    if (!group_exists(group_)) {
      finish();
    } else if (now < give_up_at_) {
      timer_ = call_at(runner_->loop_, now + kRepollDelay, on_timer, this);
    } else if (!waits_for_slow_exit(now, group_)) {
      leave_behind(group_);
    }
  }

  // Returns true if the killed group only lacks CPU time to exit, and checks it again later.
  bool waits_for_slow_exit(Instant now, int group) {
    if (++exit_waits_ >= kLongestPatience || !(wants_cpu(group) || group_wants_cpu(group))) return false;
    give_up_at_ = now + kGiveUpAfter;
    timer_ = call_at(runner_->loop_, stage_ == Stage::killed ? give_up_at_ : now + kRepollDelay, on_timer, this);
    return true;
  }

  void leave_behind(int group) {
    result_.left_behind = group;
    result_.reason += "; a process in its group " + std::to_string(group) +
                      " survived SIGKILL and is blocked in the kernel, usually on an unresponsive disk";
    finish();
  }

  int abandon(const std::string& reason) {
    result_.reason = reason;
    ::kill(pid_, SIGKILL);
    ended_.reset();
    runner_->linger(std::exchange(pid_, 0), std::move(pidfd_));
    finish();
    return 0;
  }

  static int on_not_started(sd_event_source*, void* context) {
    static_cast<SystemProcess*>(context)->finish();
    return 0;
  }

  [[nodiscard]] const char* stop_signal_name() const { return spec_.interrupt ? "SIGINT" : "SIGTERM"; }

  static int on_timer(sd_event_source*, std::uint64_t, void* context) {
    auto* self = static_cast<SystemProcess*>(context);
    const Instant now = self->runner_->clock_->now();
    if (self->stage_ == Stage::running && self->spec_.patient && self->sample(now)) {
      self->timer_ = call_at(self->runner_->loop_, self->next_check(), on_timer, self);
      return 0;
    }
    const Duration allowed = self->deadline() - self->result_.started_at;
    const std::string ran =
        self->spec_.argv[0] + " timed out after " + std::to_string(allowed / std::chrono::milliseconds(1)) + " ms";
    switch (self->stage_) {
      case Stage::running:
        self->stage_ = Stage::terminated;
        self->result_.end = ProcessResult::End::timed_out;
        if (self->spec_.attached) return self->abandon(ran);
        self->result_.reason = ran + " and was stopped with " + self->stop_signal_name();
        signal_group(self->pid_, self->spec_.interrupt ? SIGINT : SIGTERM);
        self->timer_ = call_at(self->runner_->loop_, now + kKillAfter, on_timer, self);
        return 0;
      case Stage::terminated:
        self->stage_ = Stage::killed;
        self->result_.reason = ran + ", ignored " + self->stop_signal_name() + " and was killed with SIGKILL";
        signal_group(self->pid_, SIGKILL);
        self->timer_ = call_at(self->runner_->loop_, now + kGiveUpAfter, on_timer, self);
        return 0;
      case Stage::killed:
        if (self->waits_for_slow_exit(now, self->pid_)) return 0;
        self->result_.reason = ran;
        self->ended_.reset();
        self->group_ = std::exchange(self->pid_, 0);
        self->runner_->linger(self->group_, std::move(self->pidfd_));
        self->leave_behind(self->group_);
        return 0;
      case Stage::leaderless:
        self->wait_for_group();
        return 0;
    }
    return 0;
  }

  // This must come last, because `done_` may destroy the object.
  void finish() {
    timer_.reset();
    for (Stream* stream : {&out_, &err_}) {
      read_rest(*stream);
      stream->source.reset();
    }
    result_.out = out_.capture.text();
    result_.err = err_.capture.text();
    result_.took = runner_->clock_->now() - result_.started_at;
    if (result_.left_behind == 0) runner_->ledger_.ended(token_);
    const auto done = std::move(done_);
    done(std::move(result_));
  }

  SystemProcessRunner* runner_;
  ProcessSpec spec_;
  ProcessRunner::Done done_;
  ProcessResult result_;
  std::string token_;  // its ledger entry; an abandoned program's entry stays, because its end was not seen
  Stage stage_ = Stage::running;
  int pid_ = 0;    // 0: none, or reaped
  int group_ = 0;  // the process group that is still awaited after its leader has been reaped
  Instant give_up_at_;
  int exit_waits_ = 0;
  Instant sampled_at_;
  Duration excused_{};  // the time that does not count against the timeout
  Fd pidfd_;
  Stream out_;
  Stream err_;
  EventSource ended_;
  EventSource timer_;
};

SystemProcessRunner::SystemProcessRunner(sd_event* loop, const Clock& clock, std::string ledger_folder)
    : loop_(loop), clock_(&clock), ledger_(std::move(ledger_folder), clock) {}

SystemProcessRunner::~SystemProcessRunner() = default;

std::unique_ptr<RunningProcess> SystemProcessRunner::run(ProcessSpec spec, Done done) {
  HAPAIR_CHECK(!spec.argv.empty() && spec.timeout > Duration::zero(), "a program and a timeout");
  return std::make_unique<SystemProcess>(*this, std::move(spec), std::move(done));
}

void SystemProcessRunner::linger(int pid, Fd pidfd) {
  const int key = pidfd.get();
  HAPAIR_CHECK(pid > 0 && key >= 0, "a child that was not reaped yet");
  if (::sd_event_get_state(loop_) == SD_EVENT_FINISHED) return;  // this process is about to end
  EventSource source = watch_fd(loop_, key, EPOLLIN, on_lingering_ended, this);
  lingering_.emplace(key, Lingering{std::move(pidfd), std::move(source)});
}

int SystemProcessRunner::on_lingering_ended(sd_event_source*, int fd, std::uint32_t, void* context) {
  siginfo_t info{};
  if (::waitid(P_PIDFD, static_cast<id_t>(fd), &info, WEXITED | WNOHANG) == 0 && info.si_pid == 0) return 0;
  static_cast<SystemProcessRunner*>(context)->lingering_.erase(fd);
  return 0;
}

}  // namespace hapair::agent
