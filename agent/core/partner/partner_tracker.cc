#include "agent/core/partner/partner_tracker.h"

#include <utility>

#include "agent/core/messages/proof_text.h"
#include "agent/core/messages/recovery_messages.h"

namespace hapair::agent {

using heartbeat::Verdict;

bool shows_life(Verdict verdict) {
  switch (verdict) {
    case Verdict::alive:
    case Verdict::storage_stalled:
    case Verdict::agent_hung:
    case Verdict::rebooted:
    case Verdict::ccm_restarted:
    case Verdict::leaving:
      return true;
    case Verdict::unknown:
    case Verdict::unproven:
    case Verdict::hung:
    case Verdict::panicked:
    case Verdict::ccm_gone:
    case Verdict::interconnect_lost:
    case Verdict::unreachable:
      return false;
  }
  return false;
}

bool answers_without_proof(Verdict verdict) {
  return verdict == Verdict::unproven || verdict == Verdict::ccm_gone || verdict == Verdict::hung;
}

PartnerTracker::PartnerTracker(const EngineConfig& config, Outbox& out) : config_(config), out_(out) {}

std::optional<heartbeat::Assessment> PartnerTracker::assess(Instant now, const heartbeat::Assessment& assessment) {
  heartbeat::Assessment before = std::exchange(assessment_, assessment);
  log_hung_consumer(now, before.hung_client);
  if (before.verdict != assessment.verdict || before.since != assessment.since) return before;
  log_stall(now, before.stalled);
  return std::nullopt;
}

void PartnerTracker::restore(Instant now, const BootMemory& memory) {
  contact_.restore(now, memory.contact);
  incoming_.restore(now, memory);
  if (memory.power_off_outgoing) outgoing_.on_round_begun(now + fence_timing(config_.policy).acting);
  proof_.restore(memory.proof);
}

void PartnerTracker::open_decision(Instant now, Verdict before, std::optional<Instant> acknowledged_at) {
  if (shows_life(verdict())) status_.on_signs_of_life(heartbeat::answers(verdict()));
  const bool heard_elsewhere = verdict() == Verdict::interconnect_lost;
  if (heard_elsewhere && proof_.is_from(ProofSource::lease)) status_.on_signs_of_life(true);
  // A partner that boots has no pool.
  if ((shows_life(verdict()) && verdict() != Verdict::rebooted) || heard_elsewhere || config_.policy.cluster_decides)
    proof_.drop();
  decision_ = out_.new_decision();
  note_going_down(before);
  if (before == Verdict::unknown && acknowledged_at) note_missed_split(now, *acknowledged_at);
  const bool was_silent = silence_.lasts();
  silence_.on_verdict(assessment_, sighting_ ? sighting_->boot_id : BootId(), deaf());
  if (silence_.lasts() && !was_silent) {
    const bool watched = before != Verdict::unknown && (view() || !deaf());
    contact_.on_silence(watched ? std::optional(silence_.since()) : std::nullopt, acknowledged_at);
  }
  if ((verdict() == Verdict::unreachable || deaf()) && !went_down_ && !proof_.covers_copies()) {
    incoming_.on_split(silence_.last_heard(), contact_.get());
  } else if (!silence_.lasts() && verdict() != Verdict::unknown) {
    incoming_.on_split_ended(now, contact_.get());
  }
  if (silence_.own_link_was_down()) contact_.on_own_link_down();
  running_.on_verdict(now, before, verdict());
  for (const heartbeat::Evidence& evidence : assessment_.because)
    out_.log(evidence.when, decision_, msg::EvidenceSeen{evidence});
  out_.log(assessment_.since, decision_, msg::VerdictReached{verdict(), now - assessment_.since});
}

// The partner's status has become unreadable while hapaird was gone. Once all links had failed, the partner kept its
// turns.
void PartnerTracker::note_missed_split(Instant now, Instant acknowledged_at) {
  const std::optional<Contact>& contact = contact_.get();
  if (contact && !contact->ended_at && verdict() != Verdict::unknown && !responds())
    incoming_.on_absence(is_silent(verdict()) ? acknowledged_at : now, *contact);
}

// What this node knows about its partner is as old as the stall, until a silence would have been noticed.
void PartnerTracker::on_own_stall(Instant now, Duration length) {
  const std::optional<Contact>& contact = contact_.get();
  if (!contact || proven_down() || length < std::min<Duration>(contact->partner.wait, config_.policy.silence)) return;
  // Only one stall counts in each silence, so that an overloaded node still fences.
  if (silence_.lasts() && incoming_.status_counts_at() > silence_.since()) return;
  incoming_.on_absence(now, *contact);
  incoming_.distrust_status_until(now + config_.policy.silence);
}

void PartnerTracker::log_stall(Instant now, const std::optional<heartbeat::PhaseStall>& before) {
  const auto& stall = assessment_.stalled;
  if (before && stall && before->boot_id == stall->boot_id && before->phase == stall->phase) return;
  if (before) out_.log(now, decision_, msg::PhaseMovedOn{before->phase});
  if (stall) out_.log(now, decision_, msg::PhaseStalled{*stall});
}

// A hung consumer is only logged, because it is not known which pool depends on it.
void PartnerTracker::log_hung_consumer(Instant now, const std::string& before) {
  const std::string& hung = assessment_.hung_client;
  if (hung == before) return;
  if (!before.empty()) out_.log(now, decision_, msg::ConsumerRecovered{before});
  if (!hung.empty()) out_.log(now, decision_, msg::ConsumerHung{hung});
}

// A partner that shuts down and keeps its pools announces that before it becomes unreachable.
void PartnerTracker::note_going_down(Verdict before) {
  switch (assessment_.verdict) {
    case Verdict::unreachable:
    case Verdict::ccm_gone:
    case Verdict::unproven:
    case Verdict::interconnect_lost:  // a shutdown closes the links one by one
      if (before == Verdict::leaving) went_down_ = sighting_ && sighting_->phase == ccm::BootPhase::shutting_down;
      return;
    case Verdict::unknown:
    case Verdict::alive:
    case Verdict::storage_stalled:
    case Verdict::agent_hung:
    case Verdict::hung:
    case Verdict::rebooted:
    case Verdict::ccm_restarted:
    case Verdict::leaving:
    case Verdict::panicked:
      went_down_ = false;
      return;
  }
}

void PartnerTracker::prove_down(DownProof proof, Instant began) {
  if (proof.scope == ProofScope::node) incoming_.on_split_ended(proof.at, contact_.get());
  if (proof_.take(std::move(proof), began) && proven_down() && !status_.is_set_aside()) status_.set_aside();
}

void PartnerTracker::on_overruled(Instant now) {
  proof_.on_return(now);
  if (!responds()) contact_.lose(now);
}

std::optional<Instant> PartnerTracker::boot_proof_at() const {
  const bool waits = contact_.alone() && verdict() == Verdict::rebooted && !config_.policy.cluster_decides;
  return waits && sighting_ && sighting_->phase == ccm::BootPhase::early ? std::optional(contact_.wait_ends())
                                                                         : std::nullopt;
}

// A new boot ID shows that the kernel which ran the pools is gone. A crash kernel has its own, and has reset the
// devices seconds before it publishes; fence_kdump relies on the same. The boot phase is a second safeguard. Without an
// earlier boot ID to compare with, only the initramfs counts, in which no hapaird runs.
void PartnerTracker::prove_by_boot(Instant now) {
  const bool boots = verdict() == Verdict::rebooted || verdict() == Verdict::panicked;
  if (!boots || !sighting_ || !sighting_->boot_id.known() || view()) return;
  // A restored proof does not cover the copies. The initramfs shows that they have not connected in this boot.
  const bool proven = proof_.is_from(ProofSource::reboot);
  if (proven && (proof_.covers_copies() || !ccm::ccm_alone(sighting_->phase))) return;
  if (!ccm::before_storage(sighting_->phase) && sighting_->phase != ccm::BootPhase::panicked) return;
  const BootId before = contact_.alone() ? BootId() : contact_.get()->partner_boot;
  if (before.known() ? before == sighting_->boot_id : now < boot_proof_at().value_or(Instant::max())) return;
  // The copies may have connected in the new boot.
  const std::string text = msg::reboot_proof(before, *sighting_);
  if (!proof_.take({ProofSource::reboot, ProofScope::node, now, text}, boot_seen_at_) && !proven)
    proof_.take({ProofSource::reboot, ProofScope::pools, now, text}, sighting_->when);
}

// A node that shuts down takes no pool, so its last status is as good as its consent. That ends with any later sign
// of its return.
void PartnerTracker::prove_by_shutdown(Instant now) {
  if (!went_down_ || verdict() != Verdict::unreachable || !view() || !view()->leaving || proven_down()) return;
  const auto has_left = [](const PartnerPool& pool) {
    const bool idle = pool.state == PoolState::unsettled || pool.state == PoolState::elsewhere ||
                      pool.state == PoolState::released || (pool.state == PoolState::probing && !pool.configured);
    return idle && !pool.in_use && pool.claim == Epoch();
  };
  if (std::ranges::all_of(view()->pools, has_left) && view()->unknown_pool.empty())
    proof_.take({ProofSource::shutdown, ProofScope::pools, now, msg::shutdown_proof()},
                std::max(assessment_.since, heard_at_));
}

void PartnerTracker::update(Instant now) {
  if (responds()) heard_at_ = now;
  if (responds() && view()) {
    contact_.on_status(status_.boot_id(), *view(), true);
    incoming_.on_status(now, status_.boot_id(), *view());
  }
  prove_by_boot(now);
  prove_by_shutdown(now);
  const bool leaving = verdict() == Verdict::leaving && view() && !config_.policy.cluster_decides;
  const bool last_phase = sighting_ && sighting_->phase == ccm::BootPhase::shutting_down;
  for (const PoolIndex index : shutdown_.update(now, leaving ? &*view() : nullptr, last_phase))
    out_.log(now, index, decision_, msg::ShutdownOverdue{});
}

bool PartnerTracker::wants_fence() const {
  for (PoolIndex i = 0; i < config_.pools.size(); ++i) {
    if (wants_fence(i)) return true;
  }
  return false;
}

void PartnerTracker::on_sighting(const heartbeat::Sighting& sighting) {
  if (!sighting_ || sighting_->boot_id != sighting.boot_id) boot_seen_at_ = sighting.when;
  sighting_ = sighting;
  status_.on_boot_seen(sighting.boot_id);
}

void PartnerTracker::on_heard(bool heard, const std::string& channel) {
  heard_on_disk_ = heard;
  disk_channel_ = channel;
}

PartnerStatus::News PartnerTracker::on_block(Instant now, const PartnerBlock& block) {
  if (!block.channel.empty()) {
    on_heard(block.heard, block.channel);
    follow_boot(block.boot_id);
  }
  const bool was_too_old = too_old();
  const PartnerStatus::News news = status_.take(block);
  if (news == PartnerStatus::News::ignored) return news;
  heard_at_ = now;
  news == PartnerStatus::News::updated ? proof_.drop() : proof_.on_return(now);
  if (too_old() && !was_too_old) out_.log(now, 0, msg::PartnerTooOld{});
  if (view()) contact_.on_status(block.boot_id, *view(), responds());
  return news;
}

// A mailbox disk may show a boot that no rail has shown. What is known about the earlier boot no longer applies.
void PartnerTracker::follow_boot(const BootId& boot_id) {
  if (sighting_ && sighting_->boot_id != boot_id) sighting_.reset();
  if (status_.boot_id() == boot_id) return;
  went_down_ = false;
  status_.on_boot_seen(boot_id);
  status_.on_signs_of_life(false);
}

void PartnerTracker::compare_configuration(Instant now, bool restarted) {
  const bool differs = view()->config_hash != config_.shared_config_hash;
  if (differs && (restarted || !configuration_differs_)) out_.log(now, 0, msg::ConfigurationDiffers{});
  configuration_differs_ = differs;
}

DiskContactState PartnerTracker::contact_state() const {
  if (verdict() != Verdict::interconnect_lost || !heard_on_disk_) return DiskContactState::none;
  return has_seen(0) && !status_.is_set_aside() ? DiskContactState::both : DiskContactState::one_way;
}

msg::OneWay PartnerTracker::one_way() const {
  if (contact_state() != DiskContactState::one_way) return msg::OneWay::no;
  if (status_.is_set_aside()) return msg::OneWay::proven_down;
  return view() && view()->node_state == NodeState::offline ? msg::OneWay::offline : msg::OneWay::deaf;
}

bool PartnerTracker::ready() const {
  return view() && !view()->leaving && !view()->evacuating && !view()->in_standby() &&
         view()->node_state != NodeState::offline && view()->node_state != NodeState::maintenance;
}

bool PartnerTracker::unheard() const {
  if (status_.is_set_aside()) return true;
  switch (assessment_.verdict) {
    case Verdict::interconnect_lost:
      return !heard_on_disk_;
    case Verdict::unreachable:
    case Verdict::unproven:
    case Verdict::ccm_gone:
      return true;
    case Verdict::unknown:
    case Verdict::alive:
    case Verdict::storage_stalled:
    case Verdict::agent_hung:
    case Verdict::ccm_restarted:
    case Verdict::leaving:
    case Verdict::rebooted:
    case Verdict::hung:
    case Verdict::panicked:
      return false;  // its pages are read, or are about to be
  }
  return false;
}

std::optional<Instant> PartnerTracker::down_at() const {
  const EnginePolicy& policy = config_.policy;
  switch (assessment_.verdict) {
    case Verdict::unreachable:
      return assessment_.since + std::max(policy.takeover_hold, may_be_rebooting() ? policy.reboot_silent : Duration{});
    case Verdict::hung:
    case Verdict::panicked:
      return assessment_.since + policy.takeover_hold;
    case Verdict::agent_hung:
      if (assessment_.agent_left) return std::nullopt;  // an operator stopped it on purpose; its pools run on
      return assessment_.since + policy.agent_silent;
    case Verdict::ccm_restarted:  // its hapaird has not reconnected
      return assessment_.since + policy.agent_silent;
    case Verdict::ccm_gone:
      return assessment_.since + std::max(policy.ccm_silent, may_be_rebooting() ? policy.reboot_silent : Duration{});
    case Verdict::storage_stalled:
      if (!policy.storage_stalled) return std::nullopt;
      return assessment_.since + *policy.storage_stalled;
    case Verdict::interconnect_lost:
      return deaf() ? std::optional(assessment_.since) : std::nullopt;
    case Verdict::unknown:
    case Verdict::unproven:
    case Verdict::alive:
    case Verdict::rebooted:  // a booting partner is never fenced, and it asks before it serves
    case Verdict::leaving:   // it will hand over or become unreachable
      return std::nullopt;
  }
  return std::nullopt;
}

// No silence timeout applies to stalled storage: the partner reports that itself, and it has its own timeout.
Duration PartnerTracker::silence_timeout() const {
  if (verdict() == Verdict::storage_stalled) return {};
  return std::max(config_.policy.silence, config_.policy.takeover_hold);
}

}  // namespace hapair::agent
