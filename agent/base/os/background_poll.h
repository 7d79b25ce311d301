// Repeats a task that may block in its own thread, and hands each result to the loop.
#pragma once

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>
#include <utility>
#include "agent/base/os/event_source.h"
#include "agent/base/os/worker_thread.h"
#include "ccm/base/check.h"
#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::agent {

template <class Result>
class BackgroundPoll {
 public:
  struct Round {
    Result result;
    Duration pause;  // until the next round
  };
  // Runs in the thread. The destructor waits for it, so a long task must check the token.
  using Task = std::function<Round(const std::stop_token&)>;
  // Runs in the loop. If the loop is late, it gets only the newest result.
  using Polled = std::function<void(Result)>;

  BackgroundPoll(sd_event* loop, Task task, Polled polled)
      : task_(std::move(task)), polled_(std::move(polled)), ready_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
    HAPAIR_CHECK(ready_.valid(), "cannot create an eventfd");
    source_ = watch_fd(loop, ready_.get(), EPOLLIN, on_ready, this);
    thread_ = start_worker([this] { work(); });
  }
  BackgroundPoll(const BackgroundPoll&) = delete;
  BackgroundPoll& operator=(const BackgroundPoll&) = delete;
  ~BackgroundPoll() {
    {
      const std::lock_guard lock(mutex_);
      stop_.request_stop();
    }
    stop_requested_.notify_one();
    thread_.join();
  }

 private:
  void work() {
    while (true) {
      Round round = task_(stop_.get_token());
      std::unique_lock lock(mutex_);
      latest_ = std::move(round.result);
      ::eventfd_write(ready_.get(), 1);
      if (stop_requested_.wait_for(lock, round.pause, [this] { return stop_.stop_requested(); })) return;
    }
  }

  static int on_ready(sd_event_source* /*source*/, int fd, std::uint32_t /*events*/, void* context) {
    auto* self = static_cast<BackgroundPoll*>(context);
    std::unique_lock lock(self->mutex_);
    eventfd_t count = 0;
    ::eventfd_read(fd, &count);
    std::optional<Result> result = std::exchange(self->latest_, std::nullopt);
    lock.unlock();
    if (result) self->polled_(std::move(*result));
    return 0;
  }

  Task task_;
  Polled polled_;
  Fd ready_;
  EventSource source_;
  std::stop_source stop_;
  std::mutex mutex_;  // guards latest_
  std::condition_variable stop_requested_;
  std::optional<Result> latest_;
  std::thread thread_;
};

}  // namespace hapair::agent
