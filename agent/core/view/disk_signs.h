// Uses the shared disks to tell a split from a dead partner.
//
// During a silence, this node writes signs of life to its reserved disks and reads the partner's. ccmd's heartbeats do
// the same on mailbox disks. If both nodes offered signs when the silence began, they keep two rules:
//  1. A node whose own signs have been on time, and that sees no life, fences without waiting for its turn.
//  2. A node that cannot show life in time, or see it, lets such a fence pass before it begins one.
// So two nodes never both fence out of turn: the first rule needs a partner that is dead or bound by the second.
// With reserved disks, the second rule holds beside any partner, because a node without them could serve nothing.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "agent/core/fencing/fence_coordinator.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/partner/partner_tracker.h"
#include "agent/core/placement/client_network.h"
#include "agent/core/pool/pool_machine.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class DiskSigns {
 public:
  // A shorter silence timeout leaves too little time to see a sign.
  static constexpr Duration kShortestSilence = std::chrono::seconds(2);

  DiskSigns(const EngineConfig& config, Outbox& out, const PartnerTracker& partner, const Pools& pools,
            const ClientNetwork& network, const FenceCoordinator& fence);

  void on_mailbox(Instant now, const MailboxSeen& seen);
  void on_given(Instant now, const SignGiven& answer);
  void on_read(Instant now, const SignsRead& answer);
  void on_fence_done(Instant now) { fence_done_at_ = now; }
  // Called in every step, before a fence may start. `writes_wait`: held writes want the partner fenced.
  // `resumed`: a daemon has restarted during this silence, so an offer from before may still bind this node.
  void run(Instant now, bool writes_wait, bool resumed);
  void add_wakeups(Wakeup& wakeup) const;

  // True if this node's signs of life work. Published to the partner.
  [[nodiscard]] bool offered() const;
  [[nodiscard]] bool agreed() const { return agreed_; }
  [[nodiscard]] bool partner_lives() const { return watch_ && (watch_->partner_lives || watch_->late_beat_at); }
  // The partner has taken a disk from this node.
  [[nodiscard]] bool preempted() const { return watch_ && watch_->own == SignGiven::Result::preempted; }
  // True while a pending disk read could still show that the partner is alive.
  [[nodiscard]] bool undecided() const;
  // The same for an operator's confirmation, which does not wait for disks that never answer.
  [[nodiscard]] bool still_reading(Instant now) const;
  // Whether the readings show that the partner has the reserved disks despite the proof.
  [[nodiscard]] bool refutes(const DownProof& proof) const;
  // Whether the claim of this pool needs a newer proof.
  [[nodiscard]] bool doubts(const DownProof& proof, PoolIndex pool) const;
  // Whether a reserved pool that was claimed at that time may be started on the proof.
  [[nodiscard]] bool confirms(const DownProof& proof, Instant claimed_at) const;
  // Every reserved disk was read for so long, and none has changed.
  [[nodiscard]] bool quiet_for(Duration time) const;
  [[nodiscard]] bool partner_has_no_disks() const { return watch_ && watch_->reading && !watch_->reading->count; }
  // For rule 1: since when the partner has shown no sign of life. Empty if missing signs prove nothing.
  [[nodiscard]] std::optional<Instant> quiet_since() const;
  // For the second rule: when this node lost or regained the disks or its clients. If its signs are slow, the
  // partner's last sign of life.
  [[nodiscard]] std::optional<Instant> disturbed_at() const;

 private:
  // One call at a time, with a pause after each.
  struct Poll {
    std::optional<Instant> began_at;
    Instant due;

    bool begin(Instant now);
    Instant end(Instant next);
  };
  // What is known of one silence.
  struct Watch {
    Instant began_at;
    Instant last_life_at;
    Instant signed_at;  // when this node began its newest sign that has ended
    bool may_skip_turn = false;
    bool must_yield = false;
    bool partner_lives = false;
    bool life_logged = false;
    bool troubled = false;
    bool trouble_logged = false;
    bool has_lasted = false;                // for the silence timeout
    std::optional<Instant> late_beat_at{};  // within the last silence timeout
    std::optional<Instant> overdue_at{};    // when a sign of this node was last overdue
    std::optional<Instant> disturbed_at{};
    std::optional<Instant> disturbed_before{};  // disturbed_at before the current trouble began
    std::optional<SignGiven::Result> own{};
    std::optional<SignsRead> reading{};
    std::optional<Instant> signed_after{};
    Instant read_since{};
    Instant read_at{};          // when the newest reading began
    Instant unchanged_since{};  // when the first identical reading ended
  };

  [[nodiscard]] bool enabled() const;
  [[nodiscard]] bool reserves() const;
  [[nodiscard]] bool is_recent(const DownProof& proof, Instant claimed_at) const {
    return proof.at >= claimed_at - config_.policy.silence;
  }
  [[nodiscard]] bool troubled() const;
  [[nodiscard]] bool withholds_signs() const;
  [[nodiscard]] bool watched_long_enough() const;
  [[nodiscard]] bool wants_to_give() const;
  [[nodiscard]] bool partner_may_hold_disks() const;
  [[nodiscard]] bool wants_to_read() const;
  [[nodiscard]] std::uint32_t reserved_pools_in_service() const;
  [[nodiscard]] bool signs_slow() const;
  void check_own_sign(Instant now);
  void log_life(Instant now, bool shown);
  void follow_silence(Instant now, bool resumed);

  const EngineConfig& config_;
  Outbox& out_;
  const PartnerTracker& partner_;
  const Pools& pools_;
  const ClientNetwork& network_;
  const FenceCoordinator& fence_;
  MailboxSeen mailbox_;
  Poll giving_;
  Poll reading_;
  Duration give_pause_{};
  bool writes_wait_ = false;
  std::uint32_t testing_ = 0;  // a bit for each pool that the pending GiveSign tests
  std::uint32_t tested_ = 0;
  bool agreed_ = false;
  Instant disagreed_at_ = Instant::min();
  Instant fence_done_at_ = Instant::min();
  std::optional<Watch> watch_;
};

}  // namespace hapair::agent
