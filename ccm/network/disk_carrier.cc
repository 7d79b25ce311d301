#include "ccm/network/disk_carrier.h"

#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>

#include "ccm/base/disk_process.h"
#include "ccm/base/fd.h"

namespace hapair::ccm {
namespace {

static_assert(kDiskBlockBytes == kDirectBlockBytes);
constexpr int kOpenAgainMs = 1000;
constexpr std::size_t kStackBytes = std::size_t{128} * 1024;  // locked in memory with the rest of ccmd

}  // namespace

// The event loop and the thread exchange one block in each direction. A flag says which side owns each block, so
// neither waits for the other.
struct DiskCarrier::Shared {
  std::optional<DiskProcess> disk;  // used and destroyed only by the thread
  DiskPair of;
  Fd wake;  // eventfd: write a heartbeat, or exit

  std::atomic<bool> out_full{false};
  DiskBlock out{};
  std::atomic<bool> in_full{false};
  DiskBlock in{};
  Instant in_at;
  std::atomic<int> error{ENODEV};
  std::atomic<int> refused{kNotRefused};  // or a DiskError
  std::atomic<bool> end{false};

  static constexpr int kNotRefused = -1;

  static void* run_of(void* shared);
  void run();
  void wait() const;
  int open();
  int check_header();
  int write();
  int beat(DiskBlock& partners);
};

void* DiskCarrier::Shared::run_of(void* shared) {
  const std::unique_ptr<std::shared_ptr<Shared>> own(static_cast<std::shared_ptr<Shared>*>(shared));
  (*own)->run();
  return nullptr;
}

// Returns 0 or an errno. Checks the disk read-only first, because closing a writable descriptor makes udev probe it.
int DiskCarrier::Shared::open() {
  if (const int failed = disk->open(DiskProcess::Access::read_only); failed != 0) return failed;
  if (const int failed = check_header(); failed != 0) return failed;
  return disk->open(DiskProcess::Access::read_write);
}

// Returns 0 or an errno: ENOTUNIQ if the disk is not this pair's.
int DiskCarrier::Shared::check_header() {
  DiskBlock block{};
  if (const int failed = disk->read(0, block); failed != 0) return failed;
  const auto checked = check_disk_header(block, of);
  refused = checked ? kNotRefused : static_cast<int>(checked.error());
  return checked ? 0 : ENOTUNIQ;
}

// Returns 0 or an errno. Never overwrites a disk that has been reused for something else.
int DiskCarrier::Shared::write() {
  if (const int failed = check_header(); failed != 0) return failed;
  return disk->write(beat_block(of.node, of.partner), out);
}

// Returns 0 or an errno.
int DiskCarrier::Shared::beat(DiskBlock& partners) {
  if (out_full.load(std::memory_order_acquire)) {
    const int failed = write();
    out_full.store(false, std::memory_order_release);
    error = failed;
    if (failed != 0) return failed;
  }
  std::array<std::byte, kBeatBytes> before{};
  std::memcpy(before.data(), partners.data(), before.size());
  if (const int failed = disk->read(beat_block(of.partner, of.node), partners); failed != 0) return failed;
  // Pass the block on only if its heartbeat has changed. A change in the rest alone is a torn read, which the next read
  // completes. If the loop has not taken the previous block yet, this one is read again after the next heartbeat.
  if (std::ranges::equal(std::span(partners).first(kBeatBytes), before)) return 0;
  if (in_full.load(std::memory_order_acquire)) {
    std::memcpy(partners.data(), before.data(), before.size());
    return 0;
  }
  std::memcpy(in.data(), partners.data(), in.size());
  in_at = SystemClock().now();
  in_full.store(true, std::memory_order_release);
  return 0;
}

void DiskCarrier::Shared::wait() const {
  pollfd waiting{wake.get(), POLLIN, 0};
  (void)::poll(&waiting, 1, kOpenAgainMs);
  std::uint64_t count = 0;
  (void)!::read(wake.get(), &count, sizeof count);
}

void DiskCarrier::Shared::run() {
  DiskBlock partners{};
  const SystemClock clock;
  Instant next_open = clock.now();
  const auto close_on_error = [this](int failed) {
    if (failed == 0) return;
    error = failed;
    disk->close();
  };
  while (!end) {
    if (!disk->is_open() && clock.now() >= next_open) {
      next_open = clock.now() + std::chrono::milliseconds(kOpenAgainMs);
      close_on_error(open());
    }
    if (disk->is_open()) {
      close_on_error(beat(partners));
    } else {
      out_full = false;  // a block that cannot be written is dropped
    }
    wait();
  }
  disk.reset();
}

std::expected<std::unique_ptr<DiskCarrier>, std::string> DiskCarrier::open(const std::string& device,
                                                                           const DiskPair& of) {
  auto shared = std::make_shared<Shared>();
  // Fork before ccmd locks its memory, so that its loop takes no copy-on-write faults.
  if (const int failed = shared->disk.emplace(device).start(); failed != 0) {
    return std::unexpected(std::string("a process for the disk: ") + std::strerror(failed));
  }
  shared->of = of;
  shared->wake = Fd(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!shared->wake.valid()) return std::unexpected(errno_text("eventfd"));
  pthread_attr_t attributes;
  ::pthread_attr_init(&attributes);
  (void)::pthread_attr_setstacksize(&attributes, kStackBytes);
  ::pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
  // The thread has no real-time priority, and leaves all signals to the loop's thread.
  ::pthread_attr_setinheritsched(&attributes, PTHREAD_EXPLICIT_SCHED);
  ::pthread_attr_setschedpolicy(&attributes, SCHED_OTHER);
  const sched_param lowest{};
  ::pthread_attr_setschedparam(&attributes, &lowest);
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  pthread_t thread{};
  auto held = std::make_unique<std::shared_ptr<Shared>>(shared);
  const int failed = ::pthread_create(&thread, &attributes, &Shared::run_of, held.get());
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  ::pthread_attr_destroy(&attributes);
  if (failed != 0) {
    errno = failed;
    return std::unexpected(errno_text("a thread for the disk"));
  }
  (void)held.release();
  return std::unique_ptr<DiskCarrier>(new DiskCarrier(std::move(shared)));
}

DiskCarrier::~DiskCarrier() {
  constexpr std::uint64_t kOne = 1;
  shared_->end = true;
  (void)!::write(shared_->wake.get(), &kOne, sizeof kOne);
}

bool DiskCarrier::send(std::span<const std::byte> datagram) {
  constexpr std::uint64_t kOne = 1;
  if (shared_->out_full.load(std::memory_order_acquire)) {
    ++unwritten_;
    return false;
  }
  unwritten_ = 0;
  const std::size_t size = std::min(datagram.size(), shared_->out.size());
  std::memcpy(shared_->out.data(), datagram.data(), size);
  std::ranges::fill(std::span(shared_->out).subspan(size), std::byte{});
  shared_->out_full.store(true, std::memory_order_release);
  (void)!::write(shared_->wake.get(), &kOne, sizeof kOne);
  return error() == 0;
}

std::span<const Datagram> DiskCarrier::receive() {
  if (!shared_->in_full.load(std::memory_order_acquire)) return {};
  std::memcpy(came_.data(), shared_->in.data(), came_.size());
  datagram_ = {came_, SystemClock().now() - shared_->in_at};
  shared_->in_full.store(false, std::memory_order_release);
  return {&datagram_, 1};
}

int DiskCarrier::error() const {
  constexpr int kPatience = 3;  // beats
  return unwritten_ >= kPatience ? ETIMEDOUT : shared_->error.load(std::memory_order_relaxed);
}

std::optional<DiskError> DiskCarrier::refused() const {
  const int refused = shared_->refused.load(std::memory_order_relaxed);
  if (refused == Shared::kNotRefused) return std::nullopt;
  return static_cast<DiskError>(refused);
}

}  // namespace hapair::ccm
