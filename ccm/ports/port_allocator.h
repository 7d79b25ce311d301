// Allocates and frees the memory of ports on its own thread, so that the other ports keep working meanwhile.
#pragma once

#include <pthread.h>

#include <atomic>
#include <condition_variable>
#include <deque>
#include <expected>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "ccm/ports/port_host.h"

namespace hapair::ccm {

class PortAllocator {
 public:
  struct Result {
    PortCommand command;
    PortAllocation allocation;
  };

  // `finished` is an eventfd, which is raised for each result. It outlives this.
  explicit PortAllocator(const Fd& finished) : finished_(&finished) {}
  ~PortAllocator();
  PortAllocator(const PortAllocator&) = delete;
  PortAllocator& operator=(const PortAllocator&) = delete;

  std::expected<void, std::string> start();
  void allocate(const PortCommand& command);
  std::optional<Result> take();
  // Destroys `owner` on the thread.
  void free(std::shared_ptr<void> owner);

 private:
  void run();

  const Fd* finished_;
  std::optional<pthread_t> thread_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<PortCommand> wanted_;
  std::deque<std::shared_ptr<void>> unwanted_;
  std::deque<Result> results_;
  std::atomic<bool> has_results_ = false;
  bool closed_ = false;
};

}  // namespace hapair::ccm
