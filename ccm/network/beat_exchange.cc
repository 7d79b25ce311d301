#include "ccm/network/beat_exchange.h"

#include <algorithm>

namespace hapair::ccm {
namespace {

constexpr Duration::rep kMeanOver = 16;
// Keep acknowledging the partner's established incarnation until this many of its heartbeats are missing. This does not
// delay a restarted partner: its heartbeats are accepted as soon as they acknowledge one of this node's.
constexpr int kFaithfulBeats = 10;

Duration moved_mean(Duration mean, Duration value) {
  return mean == Duration{} ? value : mean - mean / kMeanOver + value / kMeanOver;
}

BeatRefusal refusal_of(BeatError error) {
  switch (error) {
    case BeatError::truncated:
      return BeatRefusal::truncated;
    case BeatError::version:
      return BeatRefusal::version;
    case BeatError::not_a_beat:
    case BeatError::malformed:
      return BeatRefusal::malformed;
  }
  return BeatRefusal::malformed;
}

}  // namespace

BeatExchange::BeatExchange(const BeatIdentity& identity, const LinkKeys& keys)
    : identity_(identity), keys_(keys.derived(beat_key)) {}

const BeatExchange::PeerIncarnation& BeatExchange::addressee(Instant now) const {
  const bool faithful = partner_.known() && now - partner_.when <= kFaithfulBeats * identity_.pace;
  return faithful || !greeting_.known() ? partner_ : greeting_;
}

std::array<std::byte, kBeatBytes> BeatExchange::make(Instant now, const BeatNews& news) {
  const PeerIncarnation& to = addressee(now);
  BeatView beat;
  beat.pair = identity_.pair;
  beat.sender = identity_.node;
  beat.network = identity_.network;
  beat.incarnation = identity_.incarnation;
  beat.boot_id = identity_.boot_id;
  beat.sequence = ++sequence_;
  beat.heard_incarnation = to.incarnation;
  beat.heard_sequence = to.newest;
  beat.held = to.known() ? now - to.when : Duration{};
  beat.news = news;
  sent_at_[sequence_ % kSentKept] = now;
  ++counters_.sent;
  return encode_beat(beat, keys_.current());
}

bool BeatExchange::authentic(std::span<const std::byte> bytes) const {
  return keys_.find([bytes](const Key& key) { return beat_is_authentic(bytes, key); }) != nullptr;
}

std::unexpected<BeatRefusal> BeatExchange::refuse(BeatRefusal refusal) {
  ++counters_.refused[static_cast<std::size_t>(refusal)];
  return std::unexpected(refusal);
}

std::optional<BeatRefusal> BeatExchange::stranger(std::span<const std::byte> bytes, const BeatView& beat) {
  if (beat.pair != identity_.pair || beat.sender != identity_.partner) {
    foreign_pair_ = beat.pair;
    foreign_node_ = beat.sender;
    return BeatRefusal::foreign;
  }
  if (!authentic(bytes)) return BeatRefusal::forged;
  if (beat.network != identity_.network) return BeatRefusal::misdirected;
  return std::nullopt;
}

std::optional<BeatRefusal> BeatExchange::out_of_turn(const BeatView& beat) {
  if (std::ranges::find(past_incarnations_, beat.incarnation) != past_incarnations_.end()) return BeatRefusal::replayed;
  if (beat.incarnation != partner_.incarnation || beat.sequence > partner_.newest) return std::nullopt;
  const std::uint64_t behind = partner_.newest - beat.sequence;
  if (behind >= kWindow || ((partner_.seen >> behind) & 1U) != 0) return BeatRefusal::replayed;
  partner_.seen |= std::uint64_t{1} << behind;
  if (counters_.lost > 0) --counters_.lost;
  return BeatRefusal::reordered;
}

std::optional<BeatExchange::Answer> BeatExchange::answered(const BeatView& beat) const {
  if (beat.heard_sequence == 0 || beat.heard_sequence > sequence_) return std::nullopt;
  if (beat.heard_sequence == answer_.sequence) return answer_;
  if (sequence_ - beat.heard_sequence >= kSentKept) return std::nullopt;
  return Answer{beat.heard_sequence, sent_at_[beat.heard_sequence % kSentKept]};
}

void BeatExchange::note_newest(Instant now, const BeatView& beat, PeerIncarnation& peer) {
  if (peer.incarnation != beat.incarnation) peer = {beat.incarnation, beat.sequence - 1, 0, now};
  const std::uint64_t step = beat.sequence - peer.newest;
  peer.seen = step < kWindow ? (peer.seen << step) | 1U : 1U;
  peer.newest = beat.sequence;
  peer.when = now;
}

// An authentic heartbeat is acknowledged even if its own acknowledgment is outdated. Otherwise, after an outage, each
// node could repeat for ever an acknowledgment that the other rejects.
void BeatExchange::greet(Instant now, const BeatView& beat) {
  const bool established = beat.incarnation == partner_.incarnation;
  if (established && beat.incarnation == greeting_.incarnation && beat.sequence <= greeting_.newest) return;
  // For another incarnation, the latest arrival counts, so that a replay cannot shut out the real partner.
  note_newest(now, beat, greeting_ = {});
}

std::expected<BeatView, BeatRefusal> BeatExchange::take(Instant now, std::span<const std::byte> bytes) {
  const auto beat = parse_beat(bytes);
  if (!beat) return refuse(refusal_of(beat.error()));
  if (const auto strange = stranger(bytes, *beat)) return refuse(*strange);
  if (const auto late = out_of_turn(*beat)) return refuse(*late);
  if (beat->heard_incarnation != identity_.incarnation) {
    greet(now, *beat);
    return refuse(BeatRefusal::unanswered);
  }
  const auto answer = answered(*beat);
  if (!answer || now - answer->sent_at - beat->held > kMaxRoundTrip) {
    greet(now, *beat);
    // hapaird takes a late heartbeat as a sign of life, so a duplicate of one must count as a replay.
    if (beat->incarnation == late_.incarnation && beat->sequence <= late_.newest) return refuse(BeatRefusal::replayed);
    note_newest(now, *beat, late_);
    return refuse(BeatRefusal::late);
  }
  accept(now, *beat, *answer);
  return *beat;
}

void BeatExchange::accept(Instant now, const BeatView& beat, const Answer& answer) {
  const bool same_incarnation = beat.incarnation == partner_.incarnation;
  if (same_incarnation) {
    counters_.lost += beat.sequence - partner_.newest - 1;
    mean_arrival_ = moved_mean(mean_arrival_, now - partner_.when);
  } else if (partner_.known()) {
    past_incarnations_[next_past_] = partner_.incarnation;
    next_past_ = (next_past_ + 1) % kPastIncarnations;
  }
  note_newest(now, beat, partner_);
  greeting_ = {};
  made_after_ = answer.sent_at;
  ++counters_.heard;
  // The partner may repeat an old answer. Only a new one measures the round trip.
  if (answer.sequence <= answer_.sequence) return;
  answer_ = answer;
  // Times are taken once per loop iteration on each node, so a short round trip can come out as zero, which is ignored.
  const Duration round_trip = now - answer.sent_at - beat.held;
  if (round_trip <= Duration{}) return;
  RoundTrips& trips = round_trips_;
  trips.min = trips.last == Duration{} ? round_trip : std::min(trips.min, round_trip);
  trips.max = std::max(trips.max, round_trip);
  trips.mean = moved_mean(trips.mean, round_trip);
  trips.last = round_trip;
}

std::optional<Instant> BeatExchange::heard_at() const {
  if (!partner_.known()) return std::nullopt;
  return partner_.when;
}

std::optional<Instant> BeatExchange::reached_partner_at() const {
  if (answer_.sequence == 0) return std::nullopt;
  return answer_.sent_at;
}

}  // namespace hapair::ccm
