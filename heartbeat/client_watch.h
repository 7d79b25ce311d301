// Watches the heartbeat and the reported I/O progress of each consumer on the partner. PartnerWatch covers hapaird.
// This finds a node whose storage has stalled while everything else runs (gray failure: Huang et al., HotOS 2017).
//
// To avoid flapping, stalled work counts as recovered only after it has progressed for a whole stall limit, with no
// pause of half that time.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "ccm/base/time.h"
#include "ccm/wire/status_page.h"
#include "heartbeat/detector.h"

namespace hapair::heartbeat {

struct WatchedClient {
  std::string name;
  std::uint64_t life = 0;
  std::uint64_t beat = 0;
  std::optional<Detector> beats;  // set if the consumer sends heartbeats
  std::uint64_t completed = 0;
  std::uint32_t outstanding = 0;
  std::optional<Detector> work;  // set if the consumer reports progress
  Duration work_limit{};         // the consumer's limit, widened while this node is overloaded
  bool stalled = false;
  Instant stood_last;  // when its work was last seen paused for half the stall limit or more

  [[nodiscard]] bool hung() const { return beats && beats->silent(); }
};

class ClientWatch {
 public:
  // A consumer's heartbeat timeout is at least `beat_floor` and three of its intervals. `look`: how often the page is
  // read.
  ClientWatch(Duration beat_floor, Duration look) : beat_floor_(beat_floor), look_(look) {}

  // `clients` is from an authenticated page.
  void look(Instant now, std::span<const ccm::ClientView> clients);
  void reset() { watched_.clear(); }
  // Multiplies the timeouts while this node is overloaded. Heartbeat timeouts stop at their ceiling; stall limits have
  // no ceiling. reset() keeps the factor.
  void widen(int factor);

  [[nodiscard]] std::span<const WatchedClient> clients() const { return watched_; }
  // The first consumer whose work has stalled, or null.
  [[nodiscard]] const WatchedClient* stalled() const;
  // The name of a consumer whose heartbeat has stopped, or empty. Prefers `told`, the one reported last.
  [[nodiscard]] std::string hung(const std::string& told) const;

 private:
  friend struct WatchInspector;  // tests
  [[nodiscard]] WatchedClient begin(const ccm::ClientView& seen) const;
  void check_work(Instant now, WatchedClient& watched, const ccm::ClientView& seen) const;

  Duration beat_floor_;
  Duration look_;
  int factor_ = 1;
  std::vector<WatchedClient> watched_;
};

}  // namespace hapair::heartbeat
