// Decides whether a node could safely serve a pool, from what is true in the world. It uses nothing of the engine.
//
// The rule: if any source of proof answers, and a copy with every acknowledged write is reachable, the pool is served
// without an operator. Every exception is an excuse, which docs/recovery.md explains under the same name.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace hapair::world {

enum class Excuse : std::uint8_t {
  no_proof,
  not_met,
  lease_cancelled,
  arbiter_lost,
  partner_running,
  copy_unconfirmed,
  only_copy,
  no_clients,
  fence_limit,
  failed_stop,
  other_configuration,
  wrong_proof,
};
inline constexpr std::array<std::string_view, 13> kExcuseNames{
    "no-proof",  "not-met",    "lease-cancelled", "arbiter-lost", "partner-running",     "copy-unconfirmed",
    "only-copy", "no-clients", "fence-limit",     "failed-stop",  "other-configuration", "wrong-proof"};

enum class PartnerCondition : std::uint8_t {
  cooperative,  // it works, and a rail reaches it
  off,
  frozen,       // it has power, and nothing runs: it hangs, or is in its firmware
  early_boot,   // a rail shows it in its initramfs
  daemon_hung,  // a rail shows that only its hapaird has stopped working
  running,      // in any other way
};

// The situation of one node and one pool. The node itself works, may serve the pool, and has every acknowledged write.
struct Situation {
  PartnerCondition partner = PartnerCondition::running;
  bool proof_was_wrong = false;
  bool configurations_overlap = false;
  bool clients_reach_node = true;

  // For a cooperative partner.
  bool partner_can_stop = true;
  bool reset_would_free_it = false;  // the configuration and the limits allow that, and this node can take all pools
  bool stop_is_blocked = false;      // a stop has failed, and the configuration leaves that to an operator

  // What this node has witnessed since it booted.
  bool has_met_partner = false;
  bool saw_split_begin = false;
  bool served_it_last = false;   // and the partner has been out of reach since
  bool saw_partner_end = false;  // it has started a pool of the partner, which has not been back
  bool fences_used_up = false;

  // The sources of proof.
  bool switch_answers = false;
  bool switch_reads_off = false;
  bool disks_answer = false;  // the pool has reserved disks, which are a fence device
  bool signs_were_tested = false;
  bool has_arbiter = false;
  bool arbiter_answers = false;
  bool leases_agreed = false;

  // For a replicated pool.
  bool replicated = false;
  bool only_current_copy = false;
  bool copies_in_sync = false;
  bool copy_confirmed = false;  // both nodes knew that it is current, and the partner has recorded nothing else since
  bool rebooted_since_sync = false;
  bool arbiter_is_witness = false;
  bool partner_may_have_only_copy = false;  // of any pool
};

// Empty if the node must serve the pool.
std::optional<Excuse> excuse_for(const Situation& situation);

}  // namespace hapair::world
