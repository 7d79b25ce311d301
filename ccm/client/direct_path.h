// The outbound connections of direct ports, in the client's process. ccmd decides where each leads (direct_orders.h).
// Internal to the library.
//
// The fabrics' clock advances one tick each time the client takes its timer, so a slow client causes no timeout. The
// timer runs only while something is outstanding.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <expected>
#include <memory>
#include <span>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"
#include "ccm/client/ports.h"
#include "ccm/ports/port_sender.h"
#include "ccm/wire/observation.h"

namespace hapair::ccm {

struct DirectPort {
  DirectPort(std::span<std::byte> own_memory, std::span<std::byte> own_control)
      : memory(own_memory), control(own_control), sender(memory, control) {}
  [[nodiscard]] DirectChannel& channel() const { return reinterpret_cast<PortChannel*>(control.data())->direct; }

  std::span<std::byte> memory;
  std::span<std::byte> control;
  PortSender sender;
  std::uint32_t order = 0;  // the serial of the last order that was followed
  MessageCredits credits;
};

class DirectPath {
 public:
  // Its descriptors are added to `epoll`, which outlives it.
  static std::expected<std::unique_ptr<DirectPath>, std::string> make(OpenFabric open, int epoll);
  DirectPort& add(std::span<std::byte> memory, std::span<std::byte> control) {
    return ports_.emplace_back(memory, control);
  }

  // Follows ccmd's orders, and serves the descriptors that `epoll` has reported.
  void turn(std::span<const int> ready);
  // Takes completions only.
  void poll();
  void post(DirectPort& port);
  // Ends all connections for good, and fails their operations.
  void close();
  // True once after ccmd got news of a connection.
  bool take_kick();

 private:
  DirectPath(OpenFabric open, int epoll) : open_(open), epoll_(epoll) {}
  void follow_order(DirectPort& port);
  PortFabric* fabric_for(const ConnectionOrder& order);
  std::size_t take_events(PortFabric& fabric, bool completions_only);
  void report(DirectPort& port, ConnectionNews news);
  void run_timer(bool runs);

  OpenFabric open_;
  int epoll_;
  Fd timer_;
  bool timer_runs_ = false;
  Instant now_;
  std::array<std::unique_ptr<PortFabric>, kMaxRails> fabrics_;
  std::deque<DirectPort> ports_;
  std::uint64_t next_id_ = 1;
  bool kick_ = false;
};

}  // namespace hapair::ccm
