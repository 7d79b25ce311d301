// Shows the partner and this node's permits to the consumers that watch them, and wakes those only for a change.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <span>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"
#include "ccm/server/client_slots.h"
#include "ccm/wire/observation.h"
#include "ccm/wire/pair_view.h"

namespace hapair::ccm {

class PairBoard {
 public:
  std::expected<void, std::string> open();
  // Returns descriptors for the view and the client's eventfd, which remain the board's.
  std::expected<std::array<int, 2>, std::string> add_watcher(std::size_t connection);
  void remove_watcher(std::size_t connection) { watchers_.at(connection).reset(); }

  // The rest is real-time.
  void take_partner_page(Instant now, std::span<const std::byte> authenticated);
  // Call it at each heartbeat. `agent` is hapaird's block, or null.
  void turn(Instant now, bool connected, ClientBlock* agent, Duration agent_pace);

 private:
  void publish();

  Fd read_only_;
  Mapping memory_;
  std::array<Fd, kMaxConnections> watchers_;
  PairViewLayout view_;
  PairViewLayout published_;
  std::uint64_t partner_incarnation_ = 0;
  std::uint64_t agent_beat_ = 0;
  Instant agent_beat_at_;
};

}  // namespace hapair::ccm
