#include "ccm/fabric/verbs/slow_calls.h"

#include <cerrno>
#include <csignal>
#include <utility>

#include "ccm/base/check.h"
#include "ccm/fabric/verbs/worker_thread.h"

namespace hapair::ccm::verbs {
namespace {

// librdmacm refreshes its list of devices only when it is asked for that list.
void let_go_of_removed_devices() {
  if (ibv_context** const devices = ::rdma_get_devices(nullptr); devices != nullptr) ::rdma_free_devices(devices);
}

}  // namespace

void disable(ibv_qp& pair) {
  ibv_qp_attr attributes{};
  attributes.qp_state = IBV_QPS_ERR;
  (void)::ibv_modify_qp(&pair, &attributes, IBV_QP_STATE);
}

SlowCalls::SlowCalls() : thread_(start_worker_thread(&SlowCalls::run, this)) {}

SlowCalls::~SlowCalls() {
  while (connecting()) {
    interrupt_abandoned();
    const timespec moment{0, 1'000'000};
    (void)::nanosleep(&moment, nullptr);
  }
  {
    const std::scoped_lock lock(mutex_);
    closed_ = true;
  }
  changed_.notify_one();
  ::pthread_join(thread_, nullptr);
}

void SlowCalls::release(Remains remains) {
  if (remains.pair) disable(*remains.pair);
  if (remains.id) disable(*remains.id);
  {
    const std::scoped_lock lock(mutex_);
    waiting_.push_back(std::move(remains));
  }
  changed_.notify_one();
}

void SlowCalls::hold(bool without_link) {
  {
    const std::scoped_lock lock(mutex_);
    held_ = without_link;
  }
  changed_.notify_one();
}

bool SlowCalls::has_room() {
  const std::scoped_lock lock(mutex_);
  return waiting_.size() < kMostWaiting;
}

bool SlowCalls::next_event(rdma_event_channel& channel, CmEvent& event) {
  if (!has_room()) return false;
  const std::scoped_lock lock(fetching_);
  return verbs::next_event(channel, event);
}

void SlowCalls::separate_pair(Remains& remains) {
  if (!remains.id || remains.id->qp == nullptr) return;
  const std::scoped_lock lock(fetching_);
  remains.pair.reset(std::exchange(remains.id->qp, nullptr));
}

void SlowCalls::connect(rdma_cm_id* id, const rdma_conn_param& parameters, const ConnectBytes& data) {
  {
    const std::scoped_lock lock(mutex_);
    HAPAIR_CHECK(!connect_, "one connection is made at a time");
    connect_ = Connect{id, parameters, data};
    abandoned_ = false;
    connect_error_.reset();
  }
  changed_.notify_one();
}

bool SlowCalls::connecting() {
  const std::scoped_lock lock(mutex_);
  return connect_.has_value();
}

std::optional<int> SlowCalls::take_connect_error(const rdma_cm_id* id) {
  const std::scoped_lock lock(mutex_);
  if (id != failed_) return std::nullopt;
  return std::exchange(connect_error_, std::nullopt);
}

void SlowCalls::interrupt_connect(const rdma_cm_id* id) {
  const std::scoped_lock lock(mutex_);
  if (id == failed_) connect_error_.reset();
  if (!connect_ || connect_->id != id) return;
  abandoned_ = true;
  (void)::pthread_kill(thread_, kInterrupt);
}

void SlowCalls::interrupt_abandoned() {
  const std::scoped_lock lock(mutex_);
  if (connect_ && abandoned_) (void)::pthread_kill(thread_, kInterrupt);
}

void SlowCalls::make_connect(std::unique_lock<std::mutex>& lock) {
  int error = ECANCELED;
  if (!abandoned_) {
    Connect& one = *connect_;
    one.parameters.private_data = one.data.data();
    one.parameters.private_data_len = static_cast<std::uint8_t>(one.data.size());
    lock.unlock();
    error = ::rdma_connect(one.id, &one.parameters) == 0 ? 0 : errno;
    lock.lock();
  }
  if (error != 0 && !abandoned_) {
    failed_ = connect_->id;
    connect_error_ = error;
  }
  connect_.reset();
}

void* SlowCalls::run(void* self) {
  static_cast<SlowCalls*>(self)->work_until_closed();
  return nullptr;
}

void SlowCalls::work_until_closed() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return closed_ || connect_ || (!waiting_.empty() && !held_); });
    // Connect first, because its identifier may already be queued for release.
    if (connect_) {
      make_connect(lock);
      continue;
    }
    if (waiting_.empty()) return;
    bool removed = false;
    {
      // Move into a local: ~Remains() releases in the right order, and an assignment would not.
      Remains next = std::move(waiting_.front());
      waiting_.pop_front();
      removed = next.removed;
      lock.unlock();
      separate_pair(next);
    }
    if (removed) let_go_of_removed_devices();
    lock.lock();
  }
}

}  // namespace hapair::ccm::verbs
