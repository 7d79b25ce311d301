// What is known about the partner: its verdict, its published status, and whether it can be talked to.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "agent/core/messages/outbox.h"
#include "agent/core/messages/partner_messages.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/partner/last_contact.h"
#include "agent/core/partner/partner_status.h"
#include "agent/core/partner/pending_power_off.h"
#include "agent/core/partner/running_evidence.h"
#include "agent/core/partner/shutdown_watch.h"
#include "agent/core/partner/silence.h"
#include "agent/core/partner/stored_proof.h"
#include "ccm/base/time.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

// Contact through the mailbox disks while every link is cut.
enum class DiskContactState : std::uint8_t { none, one_way, both };

// True if the partner's kernel or ccmd was heard, which invalidates a proof that the partner is down.
bool shows_life(heartbeat::Verdict verdict);
// True if something answers at the partner's address, but no answer is both authenticated and recent.
bool answers_without_proof(heartbeat::Verdict verdict);

class PartnerTracker {
 public:
  PartnerTracker(const EngineConfig& config, Outbox& out);

  // If the verdict is new, returns the previous assessment, and open_decision() must follow.
  std::optional<heartbeat::Assessment> assess(Instant now, const heartbeat::Assessment& assessment);
  void open_decision(Instant now, heartbeat::Verdict before, std::optional<Instant> acknowledged_at = {});
  void log_stall(Instant now, const std::optional<heartbeat::PhaseStall>& before);
  void on_sighting(const heartbeat::Sighting& sighting);
  void on_heard(bool heard, const std::string& channel);
  PartnerStatus::News on_block(Instant now, const PartnerBlock& block);
  void compare_configuration(Instant now, bool restarted);
  void restore(Instant now, const BootMemory& memory);
  // See StoredProof::take().
  void prove_down(DownProof proof, Instant began);
  // The partner may have taken pools from this node, so the proof and the contact no longer count.
  void on_overruled(Instant now);
  void on_own_stall(Instant now, Duration length);
  void forget_status() { status_.forget(); }
  StoredProof& proof() { return proof_; }
  Silence& silence() { return silence_; }
  IncomingPowerOff& incoming_power_off() { return incoming_; }
  OutgoingPowerOff& outgoing_power_off() { return outgoing_; }
  // Called at every step.
  void update(Instant now);

  [[nodiscard]] const heartbeat::Assessment& assessment() const { return assessment_; }
  [[nodiscard]] heartbeat::Verdict verdict() const { return assessment_.verdict; }
  // The decision that the current verdict opened.
  [[nodiscard]] std::uint64_t decision() const { return decision_; }
  [[nodiscard]] const PartnerStatus& status() const { return status_; }
  [[nodiscard]] const std::optional<PartnerView>& view() const { return status_.view(); }
  [[nodiscard]] const PartnerPool* pool(PoolIndex index) const { return view() ? &view()->pools[index] : nullptr; }
  [[nodiscard]] const std::optional<heartbeat::Sighting>& sighting() const { return sighting_; }
  [[nodiscard]] const Silence& silence() const { return silence_; }
  [[nodiscard]] const IncomingPowerOff& incoming_power_off() const { return incoming_; }
  [[nodiscard]] const OutgoingPowerOff& outgoing_power_off() const { return outgoing_; }
  [[nodiscard]] const RunningEvidence& running() const { return running_; }
  [[nodiscard]] bool runs(Instant now) const { return running_.runs(now, config_.policy.beats_end); }
  [[nodiscard]] bool configuration_differs() const { return configuration_differs_; }
  [[nodiscard]] bool configuration_differs(PoolIndex index) const {
    return lacks(index) || (view() && pool(index)->full_digests != config_.pools[index].full_digests);
  }
  [[nodiscard]] bool lacks(PoolIndex index) const { return view() && !pool(index)->configured; }
  [[nodiscard]] bool too_old() const { return status_.too_old(); }
  [[nodiscard]] const StoredProof& proof() const { return proof_; }
  [[nodiscard]] bool proven_down() const { return proof_.covers_all_pools(); }
  // When the partner last responded, or published a new status.
  [[nodiscard]] Instant heard_at() const { return heard_at_; }
  [[nodiscard]] const LastContact& contact() const { return contact_; }
  // True if the partner announced a shutdown, and has been silent since. That is a proof only if it ran no pool.
  [[nodiscard]] bool went_down() const { return went_down_; }
  // As went_down(), and the partner kept its pools.
  [[nodiscard]] bool may_be_rebooting() const { return went_down_ && view() && view()->keeps_pools; }
  [[nodiscard]] const ShutdownWatch& shutdown() const { return shutdown_; }
  // True if the partner sends heartbeats but hears none, and so considers this node silent. Always false with Corosync
  // or Pacemaker, which handle that case themselves.
  [[nodiscard]] bool deaf() const {
    return assessment_.deaf_since && !config_.policy.cluster_decides &&
           config_.policy.lease_arbiter != LeaseArbiter::quorum;
  }

  [[nodiscard]] DiskContactState contact_state() const;
  [[nodiscard]] msg::OneWay one_way() const;
  [[nodiscard]] const std::string& disk_channel() const { return disk_channel_; }
  // True if both nodes read each other's current status, so pools can be requested and handed over.
  [[nodiscard]] bool responds() const {
    return heartbeat::answers(verdict()) || contact_state() == DiskContactState::both;
  }
  // True if the partner responds, and its storage is not known to be stalled.
  [[nodiscard]] bool healthy() const {
    return verdict() == heartbeat::Verdict::alive || contact_state() == DiskContactState::both;
  }
  // True if the partner is not shutting down, evacuating, offline, in standby or in maintenance.
  [[nodiscard]] bool ready() const;
  [[nodiscard]] bool can_take() const { return healthy() && ready(); }
  [[nodiscard]] bool can_take(PoolIndex index) const { return can_take() && pool(index)->state != PoolState::probing; }
  // True if the partner cannot stop the pool and asks to be fenced, or its shutdown hangs while it has the pool.
  [[nodiscard]] bool wants_fence(PoolIndex index) const {
    return shutdown_.overdue(index) || (responds() && view() && pool(index)->wants_fence && !view()->leaving);
  }
  [[nodiscard]] bool wants_fence() const;
  // True if the partner's status does not reach this node.
  [[nodiscard]] bool unheard() const;
  // True if the partner has read this node's status up to `serial`.
  [[nodiscard]] bool has_seen(std::uint64_t serial) const {
    return view() && view()->saw_run_id == config_.run_id && view()->saw_serial >= serial;
  }

  // When the verdict has lasted long enough for a takeover; empty if it never allows one.
  [[nodiscard]] std::optional<Instant> down_at() const;
  // When a partner that stays in its initramfs counts as down for a node that has not met it.
  [[nodiscard]] std::optional<Instant> boot_proof_at() const;
  [[nodiscard]] Duration silence_timeout() const;
  [[nodiscard]] Instant silence_over_at() const {
    return std::max(silence_.since() + silence_timeout(), silence_.recovered_at());
  }

 private:
  void log_hung_consumer(Instant now, const std::string& before);
  void follow_boot(const BootId& boot_id);
  void note_missed_split(Instant now, Instant acknowledged_at);
  void note_going_down(heartbeat::Verdict before);
  void prove_by_boot(Instant now);
  void prove_by_shutdown(Instant now);

  const EngineConfig& config_;
  Outbox& out_;
  heartbeat::Assessment assessment_;
  std::uint64_t decision_ = 0;
  PartnerStatus status_{config_};
  std::optional<heartbeat::Sighting> sighting_;
  Instant boot_seen_at_;  // the first sighting of that boot
  Instant heard_at_;
  Silence silence_;
  IncomingPowerOff incoming_;
  OutgoingPowerOff outgoing_;
  RunningEvidence running_;
  ShutdownWatch shutdown_{config_};
  StoredProof proof_{config_};
  LastContact contact_{config_};
  std::string disk_channel_;
  bool heard_on_disk_ = false;
  bool went_down_ = false;
  bool configuration_differs_ = false;
};

}  // namespace hapair::agent
