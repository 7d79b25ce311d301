// Pings one address repeatedly.
#pragma once

#include <systemd/sd-event.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "agent/base/os/event_source.h"
#include "agent/base/os/process.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class Pinger {
 public:
  // `changed` is called from the loop when lost() changes.
  Pinger(sd_event* loop, const Clock& clock, ProcessRunner& runner, const std::string& program,
         const std::string& target, std::function<void()> changed);
  Pinger(const Pinger&) = delete;
  Pinger& operator=(const Pinger&) = delete;

  [[nodiscard]] bool lost() const { return misses_ >= kMisses; }

 private:
  static constexpr int kMisses = 2;

  static int on_due(sd_event_source* source, std::uint64_t usec, void* context);
  void on_result(const ProcessResult& result);

  const Clock* clock_;
  ProcessRunner* runner_;
  ProcessSpec spec_;
  std::function<void()> changed_;
  int misses_ = 0;
  std::unique_ptr<RunningProcess> running_;
  EventSource timer_;
};

}  // namespace hapair::agent
