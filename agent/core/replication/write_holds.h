// The owner's side of a broken replication link: lets a pool write to its own copy alone once the partner's copy can no
// longer be served. A partner that answers is asked to outdate its copy. A silent one is fenced (FenceRules), or
// outlasted on the witness (WitnessBallots).
#pragma once

#include <cstdint>
#include <vector>
#include "agent/core/lease/witness_ballots.h"
#include "agent/core/messages/copy_messages.h"
#include "agent/core/pair/pair_state.h"

namespace hapair::agent {

class WriteHolds {
 public:
  WriteHolds(const PairState& view, Outbox& out, Publisher& publisher, WitnessBallots& witness)
      : view_(view), out_(out), publisher_(publisher), witness_(witness) {}

  // Called at every step.
  void run(Instant now);

  [[nodiscard]] CopyRequest request(PoolIndex pool) const { return entries_[pool].request; }
  // The pool's writes are held, and proof that the partner is down would end that.
  [[nodiscard]] bool awaits_proof(PoolIndex pool) const {
    return request(pool) != CopyRequest::none && depends_on_partner(pool);
  }
  [[nodiscard]] bool may_write(PoolIndex pool) const;
  // The pool's writes are held, or will be if the partner is down.
  [[nodiscard]] bool depends_on_partner(PoolIndex pool) const;
  [[nodiscard]] bool any_awaits_proof() const;
  [[nodiscard]] std::uint64_t decision(PoolIndex pool) const { return entries_[pool].decision; }

 private:
  struct Entry {
    std::uint64_t hold = 0;
    CopyRequest request = CopyRequest::none;  // `none` once the hold is answered
    std::uint64_t prepared_serial = 0;
    std::uint64_t decision = 0;
    bool link_dropped = false;
  };

  [[nodiscard]] bool partner_off() const { return view_.partner.proof().covers_copies(); }
  [[nodiscard]] bool shares_copy(PoolIndex pool) const;
  void drop_dead_link(PoolIndex pool);
  void follow_hold(Instant now, PoolIndex pool);
  void decide(Instant now, PoolIndex pool);
  void answer(Instant now, PoolIndex pool, HoldAnswer answer, msg::HoldEnded::Cause cause);

  const PairState& view_;
  Outbox& out_;
  Publisher& publisher_;
  WitnessBallots& witness_;
  std::vector<Entry> entries_ = std::vector<Entry>(view_.pools.size());
};

}  // namespace hapair::agent
