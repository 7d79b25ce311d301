#include "tests/scenario/judge.h"

namespace hapair::world {
namespace {

using Condition = PartnerCondition;

bool lease_can_expire(const Situation& s) { return s.has_arbiter && s.arbiter_answers && s.leases_agreed; }

// Whether the partner's power may be cut, or is known to be off.
std::optional<Excuse> judge_switch(const Situation& s) {
  if (s.switch_reads_off) return std::nullopt;
  if (!s.switch_answers) return Excuse::no_proof;
  if (!s.has_met_partner || !s.saw_split_begin) return Excuse::not_met;
  if (!s.clients_reach_node) return Excuse::no_clients;
  if (s.partner_may_have_only_copy) return Excuse::only_copy;
  if (s.fences_used_up) return Excuse::fence_limit;
  if (s.has_arbiter && !s.arbiter_answers) return Excuse::arbiter_lost;
  return std::nullopt;
}

std::optional<Excuse> judge_disks(const Situation& s) {
  if (!s.clients_reach_node) return Excuse::no_clients;
  if (s.fences_used_up) return Excuse::fence_limit;
  if (s.has_met_partner) return std::nullopt;
  return s.signs_were_tested ? std::nullopt : std::optional(Excuse::not_met);
}

// Whether the partner is kept from the pool.
std::optional<Excuse> judge_proof(const Situation& s) {
  if (s.served_it_last || s.saw_partner_end || s.partner == Condition::early_boot) return std::nullopt;
  if (s.partner == Condition::running) return Excuse::partner_running;
  const std::optional<Excuse> by_switch = judge_switch(s);
  if (!by_switch) return std::nullopt;
  if (s.partner == Condition::daemon_hung) return s.switch_answers ? by_switch : Excuse::partner_running;
  if (s.disks_answer) return judge_disks(s);
  if (!s.has_arbiter) return by_switch;
  if (!s.arbiter_answers) return Excuse::arbiter_lost;
  if (!s.leases_agreed) return Excuse::lease_cancelled;
  return s.clients_reach_node ? std::nullopt : std::optional(Excuse::no_clients);
}

// Whether the node can know that its copy is complete, and can keep the other one from being served.
std::optional<Excuse> judge_copy(const Situation& s) {
  if (!s.replicated || s.only_current_copy) return std::nullopt;
  if (s.copies_in_sync && s.partner == Condition::cooperative) return std::nullopt;
  if (s.rebooted_since_sync && s.partner == Condition::cooperative) return Excuse::copy_unconfirmed;
  if (s.partner == Condition::cooperative) return std::nullopt;
  if (!s.copy_confirmed) return Excuse::copy_unconfirmed;
  if (s.arbiter_is_witness && !s.arbiter_answers) return Excuse::arbiter_lost;
  if (s.arbiter_is_witness && lease_can_expire(s) && s.partner != Condition::running) return std::nullopt;
  if (s.rebooted_since_sync) return Excuse::copy_unconfirmed;
  if (s.copies_in_sync || s.partner == Condition::early_boot) return std::nullopt;
  return s.partner == Condition::running ? Excuse::partner_running : judge_switch(s);
}

}  // namespace

std::optional<Excuse> excuse_for(const Situation& s) {
  if (s.proof_was_wrong) return Excuse::wrong_proof;
  if (s.stop_is_blocked) return Excuse::failed_stop;
  if (s.configurations_overlap) return Excuse::other_configuration;
  if (const auto excuse = judge_copy(s)) return excuse;
  if (s.partner == Condition::cooperative) {
    if (s.partner_can_stop || s.served_it_last) return std::nullopt;
    return s.reset_would_free_it ? std::nullopt : std::optional(Excuse::failed_stop);
  }
  // A partner that boots alone relies on the arbiter, so this node must either reach that or know the partner to be
  // off.
  if (s.has_arbiter && !s.arbiter_answers && !s.switch_reads_off) return Excuse::arbiter_lost;
  return judge_proof(s);
}

}  // namespace hapair::world
