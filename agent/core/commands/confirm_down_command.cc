#include "agent/core/commands/confirm_down_command.h"

#include <cstdint>
#include <expected>
#include <utility>

#include "agent/core/messages/copy_messages.h"
#include "agent/core/messages/directive_messages.h"
#include "agent/core/messages/fence_messages.h"
#include "agent/core/messages/proof_text.h"
#include "agent/core/view/life_evidence.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

namespace {

bool can_be_claimed(const PoolMachine& pool) {
  return pool.awaits_lease() || pool.in(PoolState::unsettled, PoolState::elsewhere, PoolState::released);
}

bool is_taken(const EngineState& view, PoolIndex pool) {
  return can_be_claimed(view.pools[pool]) && !view.inhibitions.bars(pool) && view.copies.eligible(pool);
}

bool waives_lease(const CommandCall& call) {
  return call.view.node_lease.bound() && !call.view.node_lease.fresh(call.now);
}

// While the witness was out of reach, the partner may have won a ballot there and written alone.
bool needs_witness(const EngineState& view, PoolIndex pool) {
  return view.witness.required(pool) && view.copies.own(pool).state == CopyState::current &&
         !view.inhibitions.stopped(pool);
}

std::optional<Refused> confirmation_refusal(const CommandCall& call) {
  const auto& [view, out, driver, now, command] = call;
  if (command.partner != view.config.partner.view()) return out.render(msg::NotThePartner{command.partner});
  if (view.inhibitions.in_standby()) return out.render(msg::Obstructed{msg::Obstacle::standby_here});
  if (view.partner.verdict() == Verdict::unknown) return out.render(msg::Refusal{msg::Cause::ccmd_down});
  const bool unproven = answers_without_proof(view.partner.verdict());
  const bool overridden = unproven && command.force;
  if (view.partner.verdict() != Verdict::unreachable && !overridden)
    return out.render(msg::MayHavePower{view.partner.verdict(), unproven});
  // Held writes or a hung mailbox disk cause I/O pressure that may last until the confirmation.
  if (view.strain.factor > 1 && view.strain.cause != heartbeat::StrainCause::io)
    return out.render(msg::StrainHidesPartner{view.strain.fact});
  const Duration silent = now - view.partner.assessment().since;
  const Duration needed = view.config.policy.beats_end * view.strain.factor;
  if (silent < needed || (view.partner.runs(now) && !overridden))
    return out.render(msg::SilenceTooShort{silent, needed});
  if (const std::string_view evidence = life_evidence(view); !evidence.empty())
    return out.render(msg::ShowsLife{evidence});
  if (view.signs.still_reading(now)) return Refused(out.render(msg::SignsPending{}), true);
  if (waives_lease(call)) return std::nullopt;
  std::optional<Refused> refusal;
  if (view.partner.proof().covers_copies()) refusal = out.render(msg::Refusal{msg::Cause::nothing_to_take_over});
  for (PoolIndex i = 0; i < view.pools.size(); ++i) {
    if (view.write_holds.awaits_proof(i)) return std::nullopt;
    if (!view.pools[i].claims() && !can_be_claimed(view.pools[i])) continue;
    if (view.copies.eligible(i)) return std::nullopt;
    refusal = out.render(i, msg::CopyIneligible{true, view.copies.own(i).state});
  }
  return refusal;
}

}  // namespace

CommandResult confirm_down(const CommandCall& call, PartnerTracker& partner, FenceHistory& history) {
  const auto& [view, out, driver, now, command] = call;
  if (auto why = confirmation_refusal(call)) return std::unexpected(std::move(*why));
  const std::uint64_t decision = out.new_decision();
  const FenceReport report{.result = FenceResult::confirmed, .device = command.by, .reason = "", .by_operator = true};
  const bool waives = waives_lease(call);
  history.record(now, report);
  partner.prove_down(
      {ProofSource::operator_, ProofScope::node, now, msg::fence_proof(report), waives, waives && command.force}, now);
  std::vector<PoolIndex> taken;
  for (PoolIndex i = 0; i < view.pools.size(); ++i) {
    if (view.pools[i].claims() || is_taken(view, i)) taken.push_back(i);
  }
  const bool takes_pools = !taken.empty();
  out.log(now, decision, msg::ConfirmedDown{command.by, takes_pools});
  out.log(now, decision, msg::FenceEnded{report});
  const PoolEvent event =
      partner.verdict() == Verdict::unreachable ? PoolEvent::operator_takeover : PoolEvent::operator_force;
  for (PoolIndex i = 0; i < view.pools.size(); ++i) {
    driver.clear_failure(i);
    if (view.pools[i].claims()) driver.join_decision(i, decision);
    if (is_taken(view, i)) driver.fire(now, i, Trigger{event, decision});
  }
  std::string text = out.render(msg::ConfirmationAccepted{takes_pools, waives});
  for (PoolIndex i = 0; waives && i < view.pools.size(); ++i) {
    if (needs_witness(view, i)) text += ". " + out.render(i, msg::WitnessUnread{});
  }
  return call.accept(std::move(text), takes_pools ? decision : 0, taken);
}

}  // namespace hapair::agent
