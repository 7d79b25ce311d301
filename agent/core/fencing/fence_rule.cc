#include "agent/core/fencing/fence_rule.h"

#include <optional>

namespace hapair::agent {
namespace {

// The rules that protect a partner which may be healthy.
std::optional<FenceRule> protection(const FenceFacts& facts) {
  if (facts.partner_asks) return facts.quorum_withholds ? std::optional(FenceRule::quorum) : std::nullopt;
  if (facts.preempted) return FenceRule::preempted;
  if (facts.partner_lives) return FenceRule::partner_lives;
  if (facts.only_partner_has_clients) return FenceRule::no_clients;
  if (facts.never_heard && !(facts.disks_suffice && facts.disks_quiet)) return FenceRule::never_heard;
  if (facts.quorum_withholds) return FenceRule::quorum;
  if (facts.only_partner_has_copy && !facts.disks_suffice) return FenceRule::only_copy;
  if (facts.signs_pending) return FenceRule::signs_pending;
  return std::nullopt;
}

}  // namespace

FenceRule first_rule_against(const FenceFacts& facts) {
  const FenceReason reason = facts.reason;
  const bool unasked = reason == FenceReason::takeover || reason == FenceReason::held_writes;
  if (reason == FenceReason::none || facts.proof_at_hand) return FenceRule::not_needed;
  if ((facts.shutting_down && reason != FenceReason::force) || (facts.takeover_off && unasked))
    return FenceRule::on_hold;
  if (const auto rule = protection(facts); rule && (unasked || reason == FenceReason::request)) return *rule;
  if (facts.only_lease_left) return FenceRule::lease_expires;
  if (facts.answer_pending) return FenceRule::answer_pending;
  if (!facts.turn_has_come) return FenceRule::turn;
  // A claim is withdrawn during the backoff, so only held writes are left to wait for it.
  if (facts.devices_rest && reason == FenceReason::held_writes) return FenceRule::backoff;
  // Held writes go beyond the limit. That cannot become a loop, because the partner is then left off.
  if (facts.limit_reached && reason == FenceReason::takeover) return FenceRule::limit;
  return FenceRule::allowed;
}

}  // namespace hapair::agent
