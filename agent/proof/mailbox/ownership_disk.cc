#include "agent/proof/mailbox/ownership_disk.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <condition_variable>
#include <cstring>
#include <mutex>
#include <utility>

#include "agent/base/os/worker_thread.h"
#include "ccm/base/check.h"
#include "ccm/base/disk_process.h"

namespace hapair::agent {
namespace {

static_assert(ccm::kDiskBlockBytes == kDirectBlockBytes);
constexpr Duration kOpenAgain = std::chrono::seconds(1);

SlotObservation observation_of(const std::expected<ccm::OwnershipSlot, ccm::SlotError>& slot) {
  if (slot) return {SlotObservation::State::written, *slot};
  return {slot.error() == ccm::SlotError::blank ? SlotObservation::State::blank : SlotObservation::State::unreadable,
          {}};
}

}  // namespace

struct OwnershipDisk::Shared {
  struct Done {
    DiskAnswer answer;
    std::optional<ccm::DiskError> refused;
    std::optional<ccm::DiskAreaId> area;
    bool without_disk = false;  // answered by the loop, because the disk is silent
  };

  OwnershipDiskSettings settings;
  ccm::PairSide own = ccm::PairSide::none;
  Fd answered;  // eventfd, from the thread to the loop
  std::atomic<bool> awaits_lock{false};

  std::mutex mutex;  // guards what follows
  std::condition_variable changed;
  std::deque<DiskJob> waiting;
  std::deque<Done> done;
  bool working = false;  // the thread has a job that is in neither `waiting` nor `done`
  bool end = false;

  // Used only by the thread.
  std::optional<DiskProcess> disk;  // empty until the lock is taken
  Instant next_open;
  int open_error = 0;
  std::optional<ccm::DiskError> refused;
  std::optional<ccm::DiskAreaId> area;
  std::array<std::byte, ccm::kDiskBlockBytes> block{};

  void work();
  void tell(const Done& one);
  void report_silent(const DiskJob& job);
  Done carry_out(const DiskJob& job);
  int take_lock();
  int open();
  int check_header();
  int write(const DiskJob& job);
  int read(const DiskJob& job, DiskObservation& into);
  int read_slot(const DiskJob& job, ccm::PairSide of, SlotObservation& into);
  [[nodiscard]] ccm::SlotPlace place_of(const DiskJob& job, ccm::PairSide of) const;
};

ccm::SlotPlace OwnershipDisk::Shared::place_of(const DiskJob& job, ccm::PairSide of) const {
  const bool for_node = job.pool == settings.pools.size();
  return {.of = settings.of,
          .writer = of,
          .pool = for_node ? PoolName() : settings.pools.at(job.pool),
          .pool_place = static_cast<std::uint8_t>(for_node ? ccm::kNodeSlotPlace : job.pool),
          .disk = settings.place,
          .disks = settings.disks};
}

// Returns 0 or errno. Waits for the last request of the previous hapaird.
int OwnershipDisk::Shared::take_lock() {
  if (disk) return 0;
  const std::string path = settings.lock_folder + "/mailbox-" + std::to_string(settings.place) + ".lock";
  Fd lock(::open(path.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  awaits_lock = true;
  const bool locked = lock.valid() && ::flock(lock.get(), LOCK_EX) == 0;
  awaits_lock = false;
  if (!locked) return ENOLCK;
  disk.emplace(settings.device, std::move(lock));
  return 0;
}

// Returns 0 or errno. It checks the header read-only first, because closing a writable descriptor makes udev probe the
// disk.
int OwnershipDisk::Shared::open() {
  const Instant now = SystemClock().now();
  if (now < next_open) return open_error;
  next_open = now + kOpenAgain;
  refused.reset();
  open_error = take_lock();
  if (open_error != 0) return open_error;
  open_error = disk->open(DiskProcess::Access::read_only);
  if (open_error == 0) open_error = check_header();
  if (open_error == 0) open_error = disk->open(DiskProcess::Access::read_write);
  if (open_error != 0) disk->close();
  return open_error;
}

// Returns 0 or errno; ENOTUNIQ if the disk is not this pair's.
int OwnershipDisk::Shared::check_header() {
  refused.reset();
  if (const int failed = disk->read(0, block); failed != 0) return failed;
  const auto checked = ccm::check_disk_header(block, settings.of);
  refused = checked ? std::nullopt : std::optional(checked.error());
  area = checked ? std::optional(*checked) : std::nullopt;
  return checked ? 0 : ENOTUNIQ;
}

// Returns 0 or errno. It never overwrites a disk that has been reused for something else.
int OwnershipDisk::Shared::write(const DiskJob& job) {
  if (const int failed = check_header(); failed != 0) return failed;
  const ccm::SlotPlace place = place_of(job, own);
  const auto bytes = ccm::encode_slot(job.slot, place, settings.key);
  std::ranges::fill(block, std::byte{});
  std::memcpy(block.data(), bytes.data(), bytes.size());
  return disk->write(place.block(), block);
}

// Returns 0 or errno. A valid slot has its own MAC, but a blank one counts only if the disk is still this pair's.
int OwnershipDisk::Shared::read(const DiskJob& job, DiskObservation& into) {
  if (const int failed = read_slot(job, own, into.own); failed != 0) return failed;
  if (const int failed = read_slot(job, ccm::other(own), into.partner); failed != 0) return failed;
  const bool blank =
      into.own.state == SlotObservation::State::blank || into.partner.state == SlotObservation::State::blank;
  return blank ? check_header() : 0;
}

int OwnershipDisk::Shared::read_slot(const DiskJob& job, ccm::PairSide of, SlotObservation& into) {
  const ccm::SlotPlace place = place_of(job, of);
  if (const int failed = disk->read(place.block(), block); failed != 0) return failed;
  into = observation_of(ccm::decode_slot(block, place, settings.key, settings.pools));
  return 0;
}

OwnershipDisk::Shared::Done OwnershipDisk::Shared::carry_out(const DiskJob& job) {
  DiskAnswer answer{.job = job, .error = 0, .began = SystemClock().now(), .observed = {}};
  if (!disk || !disk->is_open()) answer.error = open();
  if (answer.error == 0) {
    answer.error = job.kind == DiskJob::Kind::write ? write(job) : read(job, answer.observed);
    if (answer.error != 0) {
      disk->close();
      open_error = answer.error;
      next_open = SystemClock().now() + kOpenAgain;
    }
  }
  return {answer, refused, area, false};
}

// Call with the mutex held.
void OwnershipDisk::Shared::tell(const Done& one) {
  done.push_back(one);
  const std::uint64_t count = 1;
  // This fails only if the counter is full, and then the loop has been woken already.
  [[maybe_unused]] const ssize_t n = ::write(answered.get(), &count, sizeof count);
}

// Call with the mutex held.
void OwnershipDisk::Shared::report_silent(const DiskJob& job) {
  tell({{.job = job, .error = ETIMEDOUT, .began = {}, .observed = {}}, std::nullopt, std::nullopt, true});
}

void OwnershipDisk::Shared::work() {
  std::unique_lock lock(mutex);
  while (true) {
    changed.wait(lock, [this] { return end || !waiting.empty(); });
    if (end) break;
    const DiskJob job = waiting.front();
    waiting.pop_front();
    working = true;
    lock.unlock();
    const Done one = carry_out(job);
    lock.lock();
    working = false;
    tell(one);
  }
  lock.unlock();
  disk.reset();
}

OwnershipDisk::OwnershipDisk(sd_event* loop, const OwnershipDiskSettings& settings, OnAnswer on_answer)
    : device_(settings.device),
      deadline_(settings.deadline),
      on_answer_(std::move(on_answer)),
      shared_(std::make_shared<Shared>()),
      sights_(settings.pools.size() + 1) {
  shared_->settings = settings;
  shared_->own = ccm::side_of(settings.of.node, settings.of.partner);
  shared_->answered = Fd(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  HAPAIR_CHECK(shared_->answered.valid(), "an eventfd at the start of the agent");
  answers_ = watch_fd(loop, shared_->answered.get(), EPOLLIN, on_answers, this);
  timer_ = call_at(loop, Instant::max(), on_deadline, this);
  start_worker([shared = shared_] { shared->work(); }).detach();
}

OwnershipDisk::~OwnershipDisk() {
  {
    const std::lock_guard lock(shared_->mutex);
    shared_->end = true;
    shared_->waiting.clear();
  }
  shared_->changed.notify_one();
}

void OwnershipDisk::ask(const DiskJob& job) {
  out_.push_back(job);
  {
    const std::lock_guard lock(shared_->mutex);
    if (silent_) {
      shared_->report_silent(job);
      return;
    }
    shared_->waiting.push_back(job);
  }
  shared_->changed.notify_one();
  if (out_.size() == 1) watch_deadline();
}

void OwnershipDisk::watch_deadline() {
  call_again_at(timer_, out_.empty() || silent_ ? Instant::max() : SystemClock().now() + deadline_);
}

int OwnershipDisk::on_answers(sd_event_source*, int fd, std::uint32_t, void* context) {
  auto* self = static_cast<OwnershipDisk*>(context);
  std::uint64_t count = 0;
  [[maybe_unused]] const ssize_t n = ::read(fd, &count, sizeof count);
  std::deque<Shared::Done> done;
  {
    const std::lock_guard lock(self->shared_->mutex);
    done.swap(self->shared_->done);
  }
  for (const Shared::Done& one : done) {
    if (!one.without_disk) {
      self->error_ = one.answer.error;
      self->refused_ = one.refused;
      self->recreated_ = self->recreated_ || (one.area && self->area_ && *one.area != *self->area_);
      if (one.area) self->area_ = one.area;
      self->note_slots(one.answer);
    }
    self->take(one.answer, one.without_disk);
  }
  return 0;
}

void OwnershipDisk::take(const DiskAnswer& answer, bool without_disk) {
  if (silent_ && !without_disk) {
    // The disk has recovered. This job has already been answered as silent.
    silent_ = false;
    watch_deadline();
    return;
  }
  out_.pop_front();
  watch_deadline();
  on_answer_(answer);
}

int OwnershipDisk::on_deadline(sd_event_source*, std::uint64_t, void* context) {
  auto* self = static_cast<OwnershipDisk*>(context);
  if (self->out_.empty() || self->silent_) return 0;
  {
    const std::lock_guard lock(self->shared_->mutex);
    if (!self->shared_->working) {
      // The disk has just answered, or the thread has not been scheduled.
      self->watch_deadline();
      return 0;
    }
    if (!self->shared_->done.empty()) return 0;  // handling that answer sets the next deadline
    self->shared_->waiting.clear();
    for (const DiskJob& job : self->out_) self->shared_->report_silent(job);
  }
  self->silent_ = true;
  return 0;
}

void OwnershipDisk::note_slots(const DiskAnswer& answer) {
  if (answer.error == 0 && answer.job.kind != DiskJob::Kind::write) sights_.at(answer.job.pool) = answer.observed;
}

// The first pool that has a slot in `state`. The node slot has an empty name.
std::optional<PoolName> OwnershipDisk::pool_with(SlotObservation::State state) const {
  for (PoolIndex i = 0; i < sights_.size(); ++i) {
    const std::optional<DiskObservation>& observed = sights_[i];
    if (observed && (observed->own.state == state || observed->partner.state == state))
      return i < shared_->settings.pools.size() ? shared_->settings.pools[i] : PoolName();
  }
  return std::nullopt;
}

std::string OwnershipDisk::trouble() const {
  if (refused_) {
    return device_ + ": " + std::string(text_of(*refused_)) +
           "; it is not written to. To prepare it for this pair, run: hapair mailbox init " + device_ +
           std::string(init_option(*refused_));
  }
  if (silent_ && shared_->awaits_lock) {
    return device_ +
           ": does not respond to a request from before hapaird's restart; check the disk and its path. If it replaces "
           "a disk that hangs, detach that one";
  }
  if (error_ == ENOLCK) return device_ + ": cannot create its lock file in " + shared_->settings.lock_folder;
  if (silent_) return device_ + ": does not respond; check the disk and its path";
  if (error_ != 0) return device_ + ": " + std::strerror(error_) + "; check the disk and its path";
  if (recreated_ && pool_with(SlotObservation::State::blank)) {
    return device_ +
           ": was reinitialized while hapaird was running, and does not count for leases yet; restart hapaird on both "
           "nodes, one at a time";
  }
  if (const auto pool = pool_with(SlotObservation::State::unreadable)) {
    return device_ + ": the ownership slot for " + (pool->empty() ? "the nodes" : pool->text()) +
           " is unusable, so the disk does not count for its lease; run hapair mailbox check";
  }
  return {};
}

}  // namespace hapair::agent
