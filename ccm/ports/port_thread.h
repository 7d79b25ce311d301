// The thread that runs the ports. It exchanges commands and results with ccmd's loop through two lock-free queues.
#pragma once

#include <pthread.h>

#include <array>
#include <atomic>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ccm/base/fd.h"
#include "ccm/base/spsc_ring.h"
#include "ccm/base/time.h"
#include "ccm/ports/port_allocator.h"
#include "ccm/ports/port_carrier.h"
#include "ccm/ports/port_host.h"
#include "ccm/wire/mac.h"

namespace hapair::ccm {

class PortThread final : public PortCarrier {
 public:
  // The thread takes ownership of the fabrics. `clock` outlives it.
  PortThread(std::vector<std::unique_ptr<PortFabric>> fabrics, const Clock& clock);
  ~PortThread() { stop(); }
  PortThread(const PortThread&) = delete;
  PortThread& operator=(const PortThread&) = delete;

  std::expected<void, std::string> start();
  // Ends the thread, which closes every port.
  void stop();

  // Called from ccmd's main loop.
  bool give(const PortCommand& command) override;
  bool take(PortNews& into) override;
  // Readable when take() has a result.
  [[nodiscard]] int update_fd() const { return update_event_.get(); }
  void acknowledge_updates() const;
  // Returns a snapshot, which is refreshed every 100 ms while there is traffic.
  [[nodiscard]] PortTraffic traffic(PortRef port) const override;
  [[nodiscard]] std::uint64_t turned_away(RailId rail) const override { return turned_away_.at(rail.value()); }

 private:
  static void* run(void* self);
  void run_until_ended();
  void wait();
  void take_commands(Instant now);
  void take_allocations();
  void post_update();
  void show_traffic(Instant now);

  // Written by the thread and read by the loop. The fields are not consistent with each other.
  struct SharedTraffic {
    std::atomic<std::uint64_t> operations, failed, refused, bytes, messages;
  };

  std::vector<std::unique_ptr<PortFabric>> fabrics_;
  const Clock* clock_;
  SystemRandom random_;
  Fd epoll_;
  Fd command_event_;
  Fd update_event_;
  std::optional<PortHost> host_;
  PortAllocator allocator_{command_event_};
  std::array<std::uint64_t, kMaxClients> allocating_{};  // the client that waits for memory in each slot, or 0
  SpscRing<PortCommand, 256> commands_;
  SpscRing<PortNews, 256> news_;
  std::optional<PortNews> unsent_;
  bool quiet_ = false;  // the last wait timed out
  std::array<std::array<SharedTraffic, kMaxClientPorts>, kMaxClients> traffic_{};
  std::array<std::atomic<std::uint64_t>, kMaxRails> turned_away_{};
  Instant next_traffic_;
  std::atomic<bool> ended_ = false;
  std::optional<pthread_t> thread_;
};

}  // namespace hapair::ccm
