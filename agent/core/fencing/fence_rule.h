// Whether this node may fence its partner now. Every reason for a fence passes through first_rule_against(), and so do
// the advice and the forecast of `hapair check`. docs/fencing.md lists the rules in the same order.
#pragma once

#include <cstdint>

namespace hapair::agent {

enum class FenceReason : std::uint8_t {
  none,
  takeover,     // an automatic claim
  held_writes,  // a replicated pool cannot write until the partner's copy is known to be down
  request,      // the partner failed during an operator's request for its pool
  operator_,    // hapair takeover, while the partner does not answer
  force,        // hapair takeover --force
};

enum class FenceRule : std::uint8_t {
  // These also cancel a round that has begun.
  not_needed,
  on_hold,
  preempted,
  partner_lives,
  no_clients,
  never_heard,
  quorum,
  only_copy,
  signs_pending,
  lease_expires,
  // These only delay the start of a round.
  answer_pending,
  turn,
  backoff,
  limit,
  allowed,
};

// The defaults describe a partner that has been silent for long enough, with nothing against a fence.
struct FenceFacts {
  FenceReason reason = FenceReason::none;
  bool proof_at_hand = false;  // the stored proof is enough
  bool shutting_down = false;
  bool takeover_off = false;   // by maintenance, `hapair disable takeover`, the configuration or a poison order
  bool partner_asks = false;   // to be fenced
  bool never_heard = false;    // this node is alone, or does not know when its turns are
  bool disks_suffice = false;  // a round that takes only the reserved disks would permit the pool
  bool disks_quiet = false;    // they have shown no life for as long as a node that is alone waits
  bool preempted = false;
  bool partner_lives = false;
  bool only_partner_has_clients = false;
  bool quorum_withholds = false;
  bool only_partner_has_copy = false;
  bool signs_pending = false;
  bool only_lease_left = false;  // no device is configured or has worked, and the partner's lease can expire
  bool answer_pending = false;   // from a power query, or from the partner over a mailbox disk
  bool turn_has_come = true;
  bool devices_rest = false;  // a whole series of rounds has failed just now
  bool limit_reached = false;
};

FenceRule first_rule_against(const FenceFacts& facts);

constexpr bool wants_fence(FenceRule rule) { return rule >= FenceRule::answer_pending; }

// The partner may be the healthy node, so its lease is not claimed either.
constexpr bool doubts_this_node(FenceRule rule) {
  return rule >= FenceRule::preempted && rule <= FenceRule::no_clients;
}

// Only a proof or an operator ends the wait.
constexpr bool waits_for_proof(FenceRule rule) { return rule >= FenceRule::preempted && rule <= FenceRule::only_copy; }

}  // namespace hapair::agent
