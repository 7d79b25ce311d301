#include "agent/base/state/state_store.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <utility>

#include "agent/base/os/worker_thread.h"
#include "ccm/base/check.h"

namespace hapair::agent {
namespace {

constexpr std::size_t kMaxKeptBytes = 1U << 20;  // a damaged file may be of any size
constexpr int kMaxKeptCopies = 1000;
constexpr auto kInspectEvery = std::chrono::seconds(5);

std::string state_path(const std::string& state_dir) { return state_dir + "/state"; }

std::expected<void, std::string> make_folders(const std::string& path) {
  for (std::size_t slash = path.find('/', 1); slash != std::string::npos; slash = path.find('/', slash + 1)) {
    ::mkdir(path.substr(0, slash).c_str(), 0755);
  }
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) {
    return std::unexpected(errno_text("state_dir " + path + " cannot be created"));
  }
  return {};
}

// Saves a copy beside the file, unless an identical one exists.
std::string keep_aside(const std::string& state_dir, const std::string& content) {
  for (int n = 1; n <= kMaxKeptCopies; ++n) {
    std::string kept = state_path(state_dir) + ".kept-" + std::to_string(n);
    const Fd fd(::open(kept.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!fd.valid()) {
      if (errno != EEXIST) return "";
      const auto there = read_file(kept, kMaxKeptBytes);
      if (there && *there == content) return kept;
      continue;
    }
    const bool good = write_all(fd, std::as_bytes(std::span(content)), kept) && ::fsync(fd.get()) == 0;
    if (good) return kept;
    ::unlink(kept.c_str());
    return "";
  }
  return "";
}

std::expected<void, std::string> move_aside(const std::string& state_dir) {
  const std::string path = state_path(state_dir);
  int error = EEXIST;
  for (int n = 1; n <= kMaxKeptCopies && error == EEXIST; ++n) {
    const std::string kept = path + ".kept-" + std::to_string(n);
    if (::renameat2(AT_FDCWD, path.c_str(), AT_FDCWD, kept.c_str(), RENAME_NOREPLACE) == 0) return {};
    error = errno;
  }
  errno = error;
  return std::unexpected(errno_text(path + " cannot be moved aside"));
}

}  // namespace

std::expected<Fd, std::string> lock_state_dir(const std::string& state_dir, const NodeName& node) {
  if (auto made = make_folders(state_dir); !made) return std::unexpected(made.error());
  const std::string path = state_dir + "/lock";
  Fd fd(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  // On a read-only or full disk, hapaird must still watch its pools and answer the partner.
  if (!fd.valid() && errno == EROFS) fd = Fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd.valid()) return std::unexpected(errno_text(path + " cannot be opened"));
  if (::flock(fd.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return std::unexpected(errno_text(path + " cannot be locked"));
    std::string pid = read_file(path, 64).value_or("");
    pid = pid.substr(0, pid.find_first_not_of("0123456789"));
    return std::unexpected("hapaird for node " + node.text() + " is already running" +
                           (pid.empty() ? "" : " as pid " + pid) + " and holds " + path + "; it was left running");
  }
  const std::string pid = std::to_string(::getpid()) + "\n";
  if (write_all(fd, std::as_bytes(std::span(pid)), path)) {
    [[maybe_unused]] const int cut = ::ftruncate(fd.get(), static_cast<off_t>(pid.size()));
  }
  return fd;
}

std::expected<std::optional<DurableState>, StateProblem> load_state(const std::string& state_dir,
                                                                    const StateIdentity& identity) {
  const std::string path = state_path(state_dir);
  // Use lstat, so that a dangling link into an unmounted disk is not mistaken for a first start.
  struct stat st{};
  if (::lstat(path.c_str(), &st) != 0 && errno == ENOENT) return std::nullopt;
  const auto content = read_file(path, kMaxKeptBytes);
  if (!content) return std::unexpected(StateProblem{"the state cannot be read (" + content.error() + ")", ""});
  auto state = decode_state(identity, std::as_bytes(std::span(*content)));
  if (state) return std::move(*state);
  return std::unexpected(StateProblem{path + " cannot be used: " + state.error(), keep_aside(state_dir, *content),
                                      is_damaged_state(std::as_bytes(std::span(*content)))});
}

std::expected<void, std::string> reset_state(const std::string& state_dir) {
  const std::string path = state_path(state_dir);
  struct stat st{};
  const bool there = ::lstat(path.c_str(), &st) == 0;
  const auto content = read_file(path, kMaxKeptBytes);
  if (there && (!content || keep_aside(state_dir, *content).empty())) {
    // A folder, a dangling link or an oversized file is renamed instead of copied.
    if (auto moved = move_aside(state_dir); !moved) return moved;
    return sync_folder(state_dir);
  }
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return std::unexpected(errno_text(path + " cannot be removed"));
  return sync_folder(state_dir);
}

StateWriter::StateWriter(sd_event* loop, std::unique_ptr<StateFile> file, StateIdentity identity, OnAnswer on_answer,
                         OnHealth on_health)
    : file_(std::move(file)),
      identity_(identity),
      on_answer_(std::move(on_answer)),
      on_health_(std::move(on_health)),
      answered_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  HAPAIR_CHECK(answered_.valid(), "an eventfd at the start of the agent");
  source_ = watch_fd(loop, answered_.get(), EPOLLIN, on_answers, this);
  thread_ = start_worker([this] { work(); });
}

StateWriter::~StateWriter() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void StateWriter::write(std::uint64_t generation, const DurableState& state) {
  write_bytes(generation, encode_state(identity_, state));
}

void StateWriter::write_bytes(std::uint64_t generation, std::vector<std::byte> bytes) {
  HAPAIR_CHECK(generation > last_generation_, "generations rise");
  last_generation_ = generation;
  {
    const std::lock_guard lock(mutex_);
    waiting_.emplace(generation, std::move(bytes));
  }
  changed_.notify_one();
}

void StateWriter::work() {
  DiskHealth reported = DiskHealth::fine;
  std::unique_lock lock(mutex_);
  const auto has_work = [this] { return stopping_ || waiting_; };
  for (auto inspect_at = std::chrono::steady_clock::now();;) {
    if (!on_health_) changed_.wait(lock, has_work);
    if (!changed_.wait_until(lock, inspect_at, has_work)) {
      lock.unlock();
      const DiskHealth health = file_->inspect();
      lock.lock();
      inspect_at = std::chrono::steady_clock::now() + kInspectEvery;
      if (std::exchange(reported, health) == health && health != DiskHealth::unwritable) continue;
      health_ = health;
      wake_loop();
      continue;
    }
    if (!waiting_) return;
    const auto [generation, bytes] = *std::exchange(waiting_, std::nullopt);
    lock.unlock();
    const auto written = file_->replace(bytes);
    lock.lock();
    answers_.push_back({generation, written ? "" : written.error(), !written && file_->untouched()});
    wake_loop();
  }
}

// This fails only if the counter is full, and then the loop has been woken already.
void StateWriter::wake_loop() const { ::eventfd_write(answered_.get(), 1); }

int StateWriter::on_answers(sd_event_source*, int fd, std::uint32_t, void* context) {
  auto* self = static_cast<StateWriter*>(context);
  std::uint64_t count = 0;
  [[maybe_unused]] const ssize_t n = ::read(fd, &count, sizeof count);
  std::deque<Answer> answers;
  std::optional<DiskHealth> health;
  {
    const std::lock_guard lock(self->mutex_);
    answers.swap(self->answers_);
    health.swap(self->health_);
  }
  for (const Answer& answer : answers) self->on_answer_(answer);
  if (health) self->on_health_(*health);
  return 0;
}

}  // namespace hapair::agent
