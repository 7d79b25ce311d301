#include "agent/core/view/disk_signs.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/core/messages/fence_messages.h"
#include "agent/core/partner/silence.h"

namespace hapair::agent {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kGivePause = milliseconds(400);
constexpr Duration kReadPause = milliseconds(200);
constexpr Duration kLongestRetestPause = seconds(60);
// The fault that causes a silence may also withdraw an offer of signs just before it, so a recent offer still counts.
// It counts longer for yielding (rule 2) than for fencing out of turn (rule 1).
constexpr Duration kSkipAfterOffer = seconds(2);
constexpr Duration kYieldAfterOffer = seconds(4);

}  // namespace

bool DiskSigns::Poll::begin(Instant now) {
  if (began_at || now < due) return false;
  began_at = now;
  return true;
}

Instant DiskSigns::Poll::end(Instant next) {
  due = next;
  return std::exchange(began_at, std::nullopt).value_or(Instant());
}

DiskSigns::DiskSigns(const EngineConfig& config, Outbox& out, const PartnerTracker& partner, const Pools& pools,
                     const ClientNetwork& network, const FenceCoordinator& fence)
    : config_(config), out_(out), partner_(partner), pools_(pools), network_(network), fence_(fence) {}

// Pacemaker and Corosync decide a split themselves.
bool DiskSigns::enabled() const {
  const EnginePolicy& policy = config_.policy;
  return !policy.cluster_decides && policy.lease_arbiter != LeaseArbiter::quorum &&
         policy.silence >= kShortestSilence && (policy.has_mailbox || reserves());
}

bool DiskSigns::reserves() const { return std::ranges::any_of(config_.pools, &PoolPlan::reserves_disks); }

std::uint32_t DiskSigns::reserved_pools_in_service() const {
  std::uint32_t bits = 0;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (config_.pools[i].reserves_disks && pools_[i].in(PoolState::serving)) bits |= 1U << i;
  }
  return bits;
}

bool DiskSigns::offered() const {
  return enabled() && (!config_.policy.has_mailbox || mailbox_.partner_heard) &&
         (reserved_pools_in_service() & ~tested_) == 0;
}

// A node that no client can reach writes no signs of life, so that the partner takes over.
bool DiskSigns::withholds_signs() const {
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (pools_[i].in(PoolState::serving) && !network_.only_partner_reachable(i)) return false;
  }
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (network_.only_partner_reachable(i)) return true;
  }
  return false;
}

bool DiskSigns::troubled() const {
  if (config_.policy.has_mailbox && !mailbox_.reached) return true;
  if (!watch_ || !reserves()) return false;
  return withholds_signs() || watch_->own == SignGiven::Result::failed ||
         (watch_->reading && watch_->reading->reach == SignsRead::Reach::none);
}

// A late sign is as good as none to the partner, so it may have taken this node for dead since its own last sign.
bool DiskSigns::signs_slow() const { return watch_ && watch_->overdue_at >= watch_->last_life_at; }

void DiskSigns::check_own_sign(Instant now) {
  if (!giving_.began_at || watch_->own == SignGiven::Result::no_disks) {
    if (!wants_to_give()) watch_->signed_at = now;
    return;
  }
  if (now - watch_->signed_at <= config_.policy.silence * 3 / 4) return;
  if (!std::exchange(watch_->overdue_at, now) && !partner_.proven_down())
    out_.log(now, partner_.decision(), msg::SignsDisturbed{.slow = true});
}

void DiskSigns::log_life(Instant now, bool shown) {
  if (std::exchange(watch_->life_logged, shown) != shown) out_.log(now, partner_.decision(), msg::LifeOnDisks{shown});
}

void DiskSigns::follow_silence(Instant now, bool resumed) {
  const bool agreed = offered() && partner_.view() && partner_.view()->shows_life;
  if (std::exchange(agreed_, agreed) && !agreed) disagreed_at_ = now;
  const bool silent = is_silent(partner_.verdict()) || partner_.deaf();
  if (!silent || !enabled()) return watch_.reset();
  const Instant began_at = partner_.silence().turns_since();
  if (!watch_ || watch_->began_at != began_at) {
    watch_ = {.began_at = began_at,
              .last_life_at = began_at,
              .signed_at = began_at,
              .may_skip_turn = agreed || disagreed_at_ >= began_at - kSkipAfterOffer,
              .must_yield = reserves() || agreed || resumed || disagreed_at_ >= began_at - kYieldAfterOffer};
    giving_.due = reading_.due = now;
  }
  if (watch_->late_beat_at && now >= *watch_->late_beat_at + config_.policy.silence) {
    watch_->late_beat_at.reset();
    if (!partner_lives()) log_life(now, false);
  }
  watch_->has_lasted = now >= began_at + config_.policy.silence;
  check_own_sign(now);
  const bool trouble = troubled();
  if (std::exchange(watch_->troubled, trouble) == trouble) return;
  if (trouble) watch_->disturbed_before = watch_->disturbed_at;
  if (trouble && watch_->must_yield && !partner_.proven_down() && !std::exchange(watch_->trouble_logged, true))
    out_.log(now, partner_.decision(), msg::SignsDisturbed{});
  const bool brief = !trouble && now - watch_->disturbed_at.value_or(now) < config_.policy.silence / 3;
  watch_->disturbed_at = brief ? watch_->disturbed_before : now;
}

// A partner that is down needs signs too, because it may boot without a link and read them.
bool DiskSigns::wants_to_give() const {
  if (!enabled() || !reserves()) return false;
  if (!watch_) return (reserved_pools_in_service() & ~tested_) != 0 && partner_.responds();
  return !withholds_signs();
}

bool DiskSigns::partner_may_hold_disks() const {
  return watch_ && reserves() && !partner_.proven_down() &&
         any_in(pools_, PoolState::unsettled, PoolState::elsewhere, PoolState::released);
}

// Without a claim, the signs still decide whether an operator may confirm that the partner is down.
bool DiskSigns::wants_to_read() const {
  if (!watch_ || !reserves()) return false;
  return writes_wait_ || any_in(pools_, PoolState::claiming, PoolState::fencing) ||
         (watch_->has_lasted && partner_may_hold_disks());
}

void DiskSigns::run(Instant now, bool writes_wait, bool resumed) {
  writes_wait_ = writes_wait;
  if (!watch_) tested_ &= reserved_pools_in_service();
  testing_ &= reserved_pools_in_service();
  follow_silence(now, resumed);
  if (wants_to_give() && giving_.begin(now)) {
    testing_ = reserved_pools_in_service();
    out_.send(GiveSign{});
  }
  if (!wants_to_read() && watch_) {
    watch_->reading.reset();
    watch_->partner_lives = false;
    if (!partner_lives()) watch_->life_logged = false;
  }
  if (wants_to_read() && reading_.begin(now)) out_.send(ReadSigns{});
}

// On a slow disk, heartbeats arrive too late to count, but each new one still shows that the partner is running.
void DiskSigns::on_mailbox(Instant now, const MailboxSeen& seen) {
  if (seen.late_beats <= std::exchange(mailbox_, seen).late_beats || !watch_) return;
  log_life(now, true);
  watch_->late_beat_at = watch_->last_life_at = now;
}

void DiskSigns::on_given(Instant now, const SignGiven& answer) {
  const bool given = answer.result == SignGiven::Result::given;
  // A write may fail while a pool starts or stops, because it has no reservation then. Retry soon: until a test write
  // succeeds, a takeover from this node must wait for the tie-break.
  const bool expected = watch_ || given || any_in(pools_, PoolState::starting, PoolState::stopping);
  give_pause_ = expected ? kGivePause : std::clamp(2 * give_pause_, kGivePause, kLongestRetestPause);
  if (watch_) check_own_sign(now);
  const Instant began_at = giving_.end(now + give_pause_);
  if (given) tested_ |= testing_;
  if (!watch_ || began_at < watch_->began_at) return;
  watch_->signed_at = began_at;
  if (std::exchange(watch_->own, answer.result) != answer.result && preempted())
    out_.log(now, partner_.decision(), msg::Preempted{});
}

void DiskSigns::on_read(Instant now, const SignsRead& answer) {
  const Instant began_at = reading_.end(now + kReadPause);
  if (!watch_ || began_at < watch_->began_at) return;
  Watch& watch = *watch_;
  const std::optional<SignsRead> before = std::exchange(watch.reading, answer);
  const Instant previous_read = std::exchange(watch.read_at, began_at);
  if (!before) watch.read_since = began_at;
  if (before != answer) watch.unchanged_since = now;
  const bool moved = before && before->count && answer.count && before->reach == answer.reach && before != answer;
  if (moved) watch.last_life_at = now;
  if (moved) watch.signed_after = previous_read;
  watch.partner_lives = moved || (watch.partner_lives && !watched_long_enough());
  // This node's own fence also changes the counters. Such a change delays the next fence, but is not reported as life.
  if (moved && !fence_.in_flight() && fence_done_at_ < previous_read) log_life(now, true);
  if (!partner_lives()) log_life(now, false);
}

// True if the reads cover the silence timeout, and the partner's counter, if any, was constant for half of it.
bool DiskSigns::watched_long_enough() const {
  const Duration silence = config_.policy.silence;
  return watch_ && watch_->reading && watch_->read_at >= watch_->last_life_at + silence - 2 * kReadPause &&
         (!watch_->reading->count || watch_->read_at >= watch_->unchanged_since + silence / 2);
}

bool DiskSigns::undecided() const {
  if (!watch_ || !watch_->must_yield || !reserves()) return false;
  // Readings that keep changing between answers and errors must not hold a fence back for ever.
  const bool gave_up = watch_->reading && watch_->read_at >= std::max(watch_->last_life_at, watch_->read_since) +
                                                                 3 * config_.policy.silence;
  return !gave_up && (!watched_long_enough() || (!watch_->own && wants_to_give()));
}

bool DiskSigns::refutes(const DownProof& proof) const {
  if (!watch_) return false;
  const bool has_disks = watch_->reading && watch_->reading->count && watch_->read_at > proof.at;
  return watch_->signed_after > proof.at || (proof.source == ProofSource::reservation && has_disks);
}

// A partner that is off keeps its reservations. So does one that has booted, taken the disks and hung, and only a new
// proof tells the two apart.
bool DiskSigns::doubts(const DownProof& proof, PoolIndex pool) const {
  return config_.pools[pool].reserves_disks && pools_[pool].claims() && !is_recent(proof, pools_[pool].since()) &&
         watch_ && watch_->reading && watch_->reading->count;
}

// Since an earlier proof, the partner may have booted alone and taken the disks. If this node is alone, the partner may
// be doing so just now.
bool DiskSigns::confirms(const DownProof& proof, Instant claimed_at) const {
  if (!watch_ || !reserves()) return true;
  const bool readable = watch_->reading && watch_->reading->reach != SignsRead::Reach::none;
  if (proof.source == ProofSource::reservation && partner_.contact().alone())
    return readable && watch_->read_at >= proof.at + config_.policy.silence;
  return is_recent(proof, claimed_at) || (readable && !watch_->partner_lives && watched_long_enough());
}

bool DiskSigns::quiet_for(Duration time) const {
  return watch_ && watch_->reading && watch_->reading->reach == SignsRead::Reach::all && !partner_lives() &&
         watch_->read_at >= std::max(watch_->unchanged_since, watch_->last_life_at) + time;
}

bool DiskSigns::still_reading(Instant now) const {
  return (wants_to_read() || partner_may_hold_disks()) && !watched_long_enough() &&
         now < watch_->last_life_at + 3 * config_.policy.silence;
}

std::optional<Instant> DiskSigns::quiet_since() const {
  if (!watch_ || !watch_->may_skip_turn || watch_->partner_lives || watch_->troubled || disturbed_at())
    return std::nullopt;
  // A partner that has shown life, and gets no signs from this node, may be fencing in its own turn.
  const bool gives_signs = config_.policy.has_mailbox || watch_->own != SignGiven::Result::no_disks;
  if (!gives_signs && watch_->last_life_at > watch_->began_at) return std::nullopt;
  if (const auto& reading = watch_->reading) {
    const bool watches_partner = reading->count || config_.policy.has_mailbox;
    if (reading->reach != SignsRead::Reach::all || !watches_partner) return std::nullopt;
  }
  return watch_->last_life_at;
}

std::optional<Instant> DiskSigns::disturbed_at() const {
  if (!watch_ || !watch_->must_yield) return std::nullopt;
  if (signs_slow()) return std::max(watch_->disturbed_at, std::optional(watch_->last_life_at));
  const bool outdated = !watch_->troubled && watch_->disturbed_at < watch_->last_life_at;
  return outdated ? std::nullopt : watch_->disturbed_at;
}

void DiskSigns::add_wakeups(Wakeup& wakeup) const {
  if (watch_ && watch_->late_beat_at) wakeup.at(*watch_->late_beat_at + config_.policy.silence);
  if (partner_may_hold_disks() && !watch_->has_lasted) wakeup.at(watch_->began_at + config_.policy.silence);
  if (wants_to_give() && !giving_.began_at) wakeup.at(giving_.due);
  if (wants_to_read() && !reading_.began_at) wakeup.at(reading_.due);
}

}  // namespace hapair::agent
