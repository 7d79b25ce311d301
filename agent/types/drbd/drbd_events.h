// Follows `drbdsetup events2`. Unlike /proc/drbd, it shows every change, in order.
#pragma once

#include <sys/types.h>
#include <systemd/sd-event.h>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "agent/base/os/event_source.h"
#include "ccm/base/fd.h"

namespace hapair::agent {

struct DrbdEvent {
  enum class Kind : std::uint8_t { other, connected, handler_called, handler_ended, split_brain };
  Kind kind = Kind::other;
  std::string resource{};
  std::string disk{};  // the new state of this node's disk, such as "UpToDate"; empty: the event has none
  std::string peer_disk{};
};
DrbdEvent parse_drbd_event(std::string_view line);

class DrbdEvents {
 public:
  // `on_readable` must call drain().
  DrbdEvents(sd_event* loop, std::function<void()> on_readable) : loop_(loop), on_readable_(std::move(on_readable)) {}
  DrbdEvents(const DrbdEvents&) = delete;
  DrbdEvents& operator=(const DrbdEvents&) = delete;
  ~DrbdEvents() { stop(); }

  // Does nothing if the program runs. Returns true if it was started now, so that events may have been missed.
  bool start();
  std::vector<DrbdEvent> drain();
  [[nodiscard]] bool running() const { return pipe_.valid(); }

 private:
  void stop();

  sd_event* loop_;
  std::function<void()> on_readable_;
  pid_t pid_ = 0;
  Fd pipe_;
  EventSource source_;
  std::string partial_line_;
};

}  // namespace hapair::agent
