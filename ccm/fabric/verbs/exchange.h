// The state that a verbs rail's heartbeat thread shares with its Connector thread. Neither waits for the other.
//
// The connector owns the device and the queue pair. It keeps the queue pair until `wanted` changes. It keeps a lost
// device until the heartbeat thread confirms through `devices_released` that it no longer uses the device.
#pragma once

#include <sys/eventfd.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <string_view>

#include "ccm/base/fd.h"
#include "ccm/base/spsc_ring.h"
#include "ccm/fabric/verbs/device.h"
#include "ccm/wire/connect_data.h"
#include "ccm/wire/names.h"

namespace hapair::ccm::verbs {

class Doorbell {
 public:
  [[nodiscard]] int fd() const { return fd_.get(); }
  void ring() const { (void)::eventfd_write(fd_.get(), 1); }
  void clear() const {
    eventfd_t rings = 0;
    (void)::eventfd_read(fd_.get(), &rings);
  }

 private:
  Fd fd_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
};

// Text that is copied without an allocation. Longer text is cut.
class ShortText {
 public:
  ShortText() = default;
  explicit ShortText(std::string_view text) : length_(text.copy(bytes_.data(), bytes_.size())) {}
  [[nodiscard]] std::string_view view() const { return {bytes_.data(), length_}; }

 private:
  std::array<char, 248> bytes_{};
  std::size_t length_ = 0;
};

struct News {
  enum class Kind : std::uint8_t {
    device,         // `device` can be used; `text` is its name
    no_device,      // `text` says why
    setup_trouble,  // `text` names the call that keeps failing; empty: it works again
    established,    // `attempt` has succeeded, with `pair` and `answer`
    ended,          // `attempt` has failed or its connection is lost, with `error`
  };
  Kind kind = Kind::ended;
  const Device* device = nullptr;
  std::uint64_t attempt = 0;
  ibv_qp* pair = nullptr;
  ConnectAnswer answer{};
  FabricError error = FabricError::none;
  ShortText text{};
};

struct Exchange {
  // Written by the heartbeat thread.
  std::atomic<std::uint64_t> wanted = 0;  // the number of the attempt or connection; 0 for none
  std::atomic<std::uint64_t> devices_released = 0;
  std::atomic<bool> session = false;
  Doorbell to_connector;

  // Written by the connector.
  SpscRing<News, 16> news;
  std::atomic<bool> port_down = false;
  std::atomic<std::uint64_t> turned_away = 0;
  std::atomic<std::uint64_t> other_versions = 0;
  Doorbell to_heartbeat;
};

}  // namespace hapair::ccm::verbs
