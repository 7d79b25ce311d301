// Decides whether a counter has stopped, with a timeout that adapts to its arrival times.
//
// The timeout is the mean of the recent intervals plus six standard deviations, between a configured floor and ceiling.
// That is phi accrual at phi 9 with a normal distribution (Hayashibara, Defago, Yared, Katayama: The phi Accrual
// Failure Detector, SRDS 2004). The alternative, NFD-E, has a constant margin (Chen, Toueg, Aguilera: On the Quality of
// Service of Failure Detectors, IEEE Transactions on Computers 51(5), 2002).
//
// Each was given the recorded heartbeats of a live pair: an iWARP rail, 10 ms heartbeats, 20 s under each load. The
// table has the false suspicions, and in brackets the mean timeout in ms:
//   load       fixed 30 ms   NFD-E, margin 20 ms   phi 8         this, floor 30 ms
//   idle        0 (30)        0 (30)                16 (12)       0 (30)
//   processor   0 (30)        0 (30)                14 (11)       0 (30)
//   memory      6 (30)       15 (28)                21 (13)       0 (30)
//   io          1 (30)        2 (30)                19 (16)       0 (30)
//   loss 1 %    3 (30)       10 (29)                24 (23)       3 (40)
//   loss 10 %  96 (30)       99 (32)                15 (156)      1 (285)
//   loss 30 %  31 (30)       31 (37)                 0 (1213)     5 (491)
//   jitter      9 (30)       88 (30)                 0 (46)       0 (47)
// Without a floor, phi accrual suspects a regular partner after the slightest delay. NFD-E does not learn the jitter,
// and expects a fixed schedule, which a partner no longer follows after a stall.
//
// Only observed silence counts: the time during which this node polled and saw nothing. A late poll adds at most two
// intervals, so a node does not count its own delays against its partner. This matters under memory pressure.
//
// Flapping: a silence that exceeded the timeout and ended below the ceiling was a false alarm. After three within a
// minute, the timeout is 1.5 times the longest of them, up to the ceiling, until a minute passes without one.
//
// Losses are not jitter: at 10 % loss and 10 ms, five in a row occur every 15 minutes, which a normal distribution does
// not predict. Numbered heartbeats give the loss rate. While the window contains a loss, the floor is extended so that
// a run of losses exceeds it once in 10^9 heartbeats (four months at 10 ms): by 90 ms at 10 % loss, and by 170 ms at 30
// %.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "ccm/base/time.h"

namespace hapair::heartbeat {

struct DetectorLimits {
  Duration floor{};    // the shortest timeout; at least two polls
  Duration ceiling{};  // the longest timeout
  Duration look{};     // the polling interval
};

// What set the current timeout.
enum class LimitReason : std::uint8_t { floor, learnt, losses, ceiling, widened, flapped };
std::string_view text_of(LimitReason reason);

class Detector {
 public:
  explicit Detector(const DetectorLimits& limits) : limits_(limits) {}

  // Takes one poll; `moved` says whether the counter has changed. The first poll only sets the baseline. A poll that is
  // out of order adds no silence. `lost`: how many numbered heartbeats before this one never arrived.
  void look(Instant now, bool moved, std::uint64_t lost = 0);
  // Forgets the history, as after a restart of the watched process.
  void reset();
  // Like reset(), but also sets new limits.
  void begin(const DetectorLimits& limits);
  // Multiplies the timeout by `factor`, up to the ceiling. reset() keeps the factor.
  void widen(int factor) { factor_ = factor; }

  [[nodiscard]] bool silent() const { return watching_ && silence_ >= limit(); }
  // The observed silence as a fraction of the timeout: 1 means suspected.
  [[nodiscard]] double suspicion() const;
  [[nodiscard]] Duration silence() const { return silence_; }
  // The current timeout.
  [[nodiscard]] Duration limit() const;
  [[nodiscard]] LimitReason limit_reason() const;
  [[nodiscard]] Duration mean_arrival() const { return mean_; }
  [[nodiscard]] std::size_t arrivals() const { return count_; }
  // When the counter last changed, or else when watching began.
  [[nodiscard]] Instant last_moved() const { return last_moved_; }
  // How many polls were so late that their time did not count as silence.
  [[nodiscard]] std::size_t forgiven() const { return forgiven_; }

 private:
  friend struct WatchInspector;  // tests
  static constexpr std::size_t kWindow = 64;

  struct Arrival {
    Duration after{};
    std::uint32_t lost = 0;  // heartbeats lost before this one
    bool operator==(const Arrival&) const = default;
  };

  void learn(const Arrival& arrival);
  [[nodiscard]] Duration for_jitter() const;
  [[nodiscard]] Duration for_losses() const;
  void note_flap(Instant now, Duration silence);
  [[nodiscard]] Duration undamped_limit() const;

  DetectorLimits limits_;
  bool watching_ = false;
  Instant last_poll_;
  Instant last_moved_;
  Duration silence_{};
  Duration limit_ = limits_.floor;
  bool by_losses_ = false;  // losses, not jitter, set the timeout
  int factor_ = 1;
  // The number of consecutive false alarms, each within a minute of the previous one.
  int flaps_ = 0;
  Duration longest_flap_{};
  Instant last_flap_;
  Duration mean_{};
  std::array<Arrival, kWindow> window_{};
  std::size_t count_ = 0;  // arrivals in the window, at most kWindow
  std::size_t next_ = 0;
  std::size_t forgiven_ = 0;
};

}  // namespace hapair::heartbeat
