#include "ccm/ports/port_allocator.h"

#include <utility>

#include "ccm/base/small_thread.h"

namespace hapair::ccm {

PortAllocator::~PortAllocator() {
  if (!thread_) return;
  {
    const std::scoped_lock lock(mutex_);
    closed_ = true;
  }
  changed_.notify_one();
  ::pthread_join(*thread_, nullptr);
}

std::expected<void, std::string> PortAllocator::start() {
  const auto thread = start_small_thread(
      [](void* self) -> void* {
        static_cast<PortAllocator*>(self)->run();
        return nullptr;
      },
      this);
  if (!thread) return std::unexpected(thread.error());
  thread_ = *thread;
  return {};
}

void PortAllocator::allocate(const PortCommand& command) {
  const std::scoped_lock lock(mutex_);
  wanted_.push_back(command);
  changed_.notify_one();
}

void PortAllocator::free(std::shared_ptr<void> owner) {
  const std::scoped_lock lock(mutex_);
  unwanted_.push_back(std::move(owner));
  changed_.notify_one();
}

std::optional<PortAllocator::Result> PortAllocator::take() {
  if (!has_results_) return std::nullopt;
  const std::scoped_lock lock(mutex_);
  Result result = std::move(results_.front());
  results_.pop_front();
  has_results_ = !results_.empty();
  return result;
}

// Memory is freed first, because the next consumer may need it.
void PortAllocator::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return closed_ || !wanted_.empty() || !unwanted_.empty(); });
    if (closed_) return;
    if (!unwanted_.empty()) {
      auto owners = std::exchange(unwanted_, {});
      lock.unlock();
      owners.clear();
      lock.lock();
      continue;
    }
    const PortCommand command = wanted_.front();
    wanted_.pop_front();
    lock.unlock();
    PortAllocation allocation = allocate_ports(command);
    lock.lock();
    results_.push_back({command, std::move(allocation)});
    has_results_ = true;
    raise_event(*finished_);
  }
}

}  // namespace hapair::ccm
