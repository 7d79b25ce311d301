// Creates this node's heartbeats for one link, and validates the partner's. It does no I/O and does not allocate.
//
// Each heartbeat names the last one that its sender received, and how long ago. Without comparing clocks, the receiver
// learns the round trip, that the other direction works, and that the heartbeat is not a replay. It is valid if:
//   1. Its MAC, names, version and network match the configuration.
//   2. It is newer than every valid one. A window of 64 (RFC 4303, section 3.4.3) tells replays from reordering.
//   3. It answers a heartbeat of this ccmd incarnation, with a round trip of at most kMaxRoundTrip.
// So none is valid before the first exchange. A rejected heartbeat is counted, but is never returned to the caller.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>

#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/wire/beat_age.h"
#include "ccm/wire/beat_datagram.h"
#include "ccm/wire/link_keys.h"

namespace hapair::ccm {

struct BeatIdentity {
  PairName pair;
  NodeName node;
  NodeName partner;
  Incarnation incarnation;
  BootId boot_id;
  std::uint8_t network = 0;
  Duration pace = std::chrono::milliseconds(10);  // between two beats
};

struct RoundTrips {
  Duration last{};
  Duration min{};
  Duration mean{};  // a moving average; each sample weighs 1/16
  Duration max{};
};

struct BeatCounters {
  std::uint64_t sent = 0;
  std::uint64_t heard = 0;  // valid heartbeats received
  std::uint64_t lost = 0;   // sequence numbers that never arrived
  std::array<std::uint64_t, kBeatRefusals> refused{};
  [[nodiscard]] std::uint64_t of(BeatRefusal refusal) const { return refused[static_cast<std::size_t>(refusal)]; }
};

class BeatExchange {
 public:
  static constexpr Duration kMaxRoundTrip = kOldestBeat;

  BeatExchange(const BeatIdentity& identity, const LinkKeys& keys);
  void set_keys(const LinkKeys& keys) { keys_ = keys.derived(beat_key); }
  // Every version of the heartbeat keeps the size and the position of the MAC.
  [[nodiscard]] bool authentic(std::span<const std::byte> bytes) const;

  // The next beat, to be sent at `now`.
  std::array<std::byte, kBeatBytes> make(Instant now, const BeatNews& news);
  // Takes one datagram. Returns the heartbeat if it is valid.
  std::expected<BeatView, BeatRefusal> take(Instant now, std::span<const std::byte> bytes);

  [[nodiscard]] const BeatCounters& counters() const { return counters_; }
  [[nodiscard]] const RoundTrips& round_trips() const { return round_trips_; }
  [[nodiscard]] Duration mean_arrival() const { return mean_arrival_; }
  // When the last valid heartbeat arrived.
  [[nodiscard]] std::optional<Instant> heard_at() const;
  // The partner created its last valid heartbeat after this time, when this node sent the one that it acknowledges.
  [[nodiscard]] Instant made_after() const { return made_after_; }
  // When this node sent the newest heartbeat that the partner has acknowledged. If that is long before heard_at(), only
  // the outgoing direction is cut.
  [[nodiscard]] std::optional<Instant> reached_partner_at() const;
  // The names in the last heartbeat from another pair or node.
  [[nodiscard]] const PairName& foreign_pair() const { return foreign_pair_; }
  [[nodiscard]] const NodeName& foreign_node() const { return foreign_node_; }

 private:
  static constexpr std::size_t kSentKept = 1024;
  static constexpr std::size_t kPastIncarnations = 8;
  static constexpr std::size_t kWindow = 64;

  // The heartbeats of one incarnation of the partner's ccmd.
  struct PeerIncarnation {
    Incarnation incarnation;
    std::uint64_t newest = 0;
    std::uint64_t seen = 0;  // bit i: newest - i was seen
    Instant when;            // when the newest arrived

    [[nodiscard]] bool known() const { return incarnation.value() != 0; }
  };
  struct Answer {
    std::uint64_t sequence = 0;  // the number of one of this node's heartbeats
    Instant sent_at;
  };

  std::unexpected<BeatRefusal> refuse(BeatRefusal refusal);
  [[nodiscard]] std::optional<BeatRefusal> stranger(std::span<const std::byte> bytes, const BeatView& beat);
  [[nodiscard]] std::optional<BeatRefusal> out_of_turn(const BeatView& beat);
  [[nodiscard]] std::optional<Answer> answered(const BeatView& beat) const;
  void note_newest(Instant now, const BeatView& beat, PeerIncarnation& peer);
  void greet(Instant now, const BeatView& beat);
  void accept(Instant now, const BeatView& beat, const Answer& answer);
  [[nodiscard]] const PeerIncarnation& addressee(Instant now) const;

  BeatIdentity identity_;
  LinkKeys keys_;
  std::uint64_t sequence_ = 0;
  std::array<Instant, kSentKept> sent_at_{};
  PeerIncarnation partner_;   // the established incarnation
  PeerIncarnation greeting_;  // the last heartbeat without a valid acknowledgment, if no valid one has followed
  PeerIncarnation late_;      // the newest heartbeat that came too late
  std::array<Incarnation, kPastIncarnations> past_incarnations_{};
  std::size_t next_past_ = 0;
  Instant made_after_;
  Answer answer_;  // the newest acknowledged heartbeat; kept even after `sent_at_` has overwritten it
  BeatCounters counters_;
  RoundTrips round_trips_;
  Duration mean_arrival_{};
  PairName foreign_pair_;
  NodeName foreign_node_;
};

}  // namespace hapair::ccm
