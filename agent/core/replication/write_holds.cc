#include "agent/core/replication/write_holds.h"

#include <utility>

namespace hapair::agent {

void WriteHolds::run(Instant now) {
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    if (!view_.copies.replicated(i)) continue;
    drop_dead_link(i);
    follow_hold(now, i);
    if (request(i) != CopyRequest::none) decide(now, i);
    witness_.set_needed(i, request(i) != CopyRequest::none && shares_copy(i) && !view_.partner.responds());
  }
}

// A pool that this node has had to give up cannot stop without writing. If the partner has started it meanwhile, it
// does not outdate its copy, and the witness grants no ballot.
bool WriteHolds::may_write(PoolIndex pool) const {
  return view_.pools[pool].held_here() || view_.pools[pool].in(PoolState::stopping, PoolState::failed);
}

bool WriteHolds::shares_copy(PoolIndex pool) const {
  const CopyState state = view_.copies.own(pool).state;
  return (state == CopyState::current || state == CopyState::unknown) && view_.copies.eligible(pool) && may_write(pool);
}

bool WriteHolds::depends_on_partner(PoolIndex pool) const { return shares_copy(pool) && !partner_off(); }

bool WriteHolds::any_awaits_proof() const {
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    if (awaits_proof(i)) return true;
  }
  return false;
}

// A partner behind its packet gate may still be primary. It holds its writes once the link has ended.
void WriteHolds::drop_dead_link(PoolIndex pool) {
  const CopySeen& own = view_.copies.own(pool);
  const bool overtaken = own.partner_uses && view_.pools[pool].in(PoolState::starting) &&
                         view_.partner.proof().is_from(ProofSource::lease) && witness_.available(pool);
  const bool dead = (partner_off() || overtaken) && own.linked;
  if (!std::exchange(entries_[pool].link_dropped, dead) && dead) out_.send(DropLink{pool});
}

void WriteHolds::follow_hold(Instant now, PoolIndex pool) {
  Entry& entry = entries_[pool];
  const std::uint64_t hold = view_.copies.own(pool).hold;
  if (std::exchange(entry.hold, hold) == hold) return;
  const bool waited = entry.request != CopyRequest::none;
  entry.request = hold == 0 ? CopyRequest::none : CopyRequest::prepare;
  entry.prepared_serial = view_.publisher.next_serial();
  publisher_.republish();
  if (waited && hold == 0) out_.log(now, pool, entry.decision, msg::HoldEnded{msg::HoldEnded::Cause::link_back});
  if (waited || hold == 0) return;
  const PoolMachine& machine = view_.pools[pool];
  entry.decision = machine.in(PoolState::starting) ? machine.decision()
                   : view_.partner.responds()      ? out_.new_decision()
                                                   : view_.partner.decision();
  out_.log(now, pool, entry.decision, msg::WritesHeld{});
}

void WriteHolds::decide(Instant now, PoolIndex pool) {
  using Cause = msg::HoldEnded::Cause;
  Entry& entry = entries_[pool];
  if (!may_write(pool)) return answer(now, pool, HoldAnswer::refused, Cause::not_owner);
  if (!is_current(view_.copies.own(pool).state) && !view_.copies.eligible(pool))
    return answer(now, pool, HoldAnswer::refused, Cause::not_current);
  if (partner_off() && view_.copies.eligible(pool) && (witness_.decided(pool) || !witness_.required(pool)))
    return answer(now, pool, HoldAnswer::partner_off, Cause::partner_off);
  if (witness_.proven(pool) && view_.copies.eligible(pool))
    return answer(now, pool, HoldAnswer::partner_outdated, Cause::witness);
  if (entry.request == CopyRequest::prepare) {
    if (view_.partner.has_seen(entry.prepared_serial)) entry.request = CopyRequest::outdate;
  } else if (view_.copies.partners(pool).outdated) {
    answer(now, pool, HoldAnswer::partner_outdated, Cause::partner_outdated);
  }
}

void WriteHolds::answer(Instant now, PoolIndex pool, HoldAnswer answer, msg::HoldEnded::Cause cause) {
  Entry& entry = entries_[pool];
  entry.request = CopyRequest::none;
  out_.log(now, pool, entry.decision, msg::HoldEnded{cause});
  out_.send(AnswerHold{pool, entry.hold, answer});
}

}  // namespace hapair::agent
