// Planned moves of the pools that are served here: automatic givebacks with their limit, moves to a better client
// network, and the veto checks. A move after a failure, including a network failure, skips the limit and vetoes.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/fencing/fence_coordinator.h"
#include "agent/core/fencing/fence_limit.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"
#include "agent/core/pair/pair_state.h"
#include "agent/core/placement/client_network.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class PlannedMoves {
 public:
  struct Move {
    PoolEvent event = PoolEvent::giveback_due;
    std::uint64_t decision = 0;
    bool ignore_vetoes = false;
  };

  PlannedMoves(const PairState& view, Outbox& out, const FenceCoordinator& fence, const FenceLimit& limit,
               const ClientNetwork& network)
      : view_(view), out_(out), fence_(fence), limit_(limit), network_(network) {}

  // Returns true if the pool has no vetoes. Otherwise on_vetoes() decides.
  bool vet(PoolIndex pool, const Move& move);
  // The error explains a veto, and is empty if the move was dropped for another reason.
  std::expected<Trigger, std::string> on_vetoes(Instant now, const VetoDone& done);
  std::optional<Trigger> due_giveback(Instant now, PoolIndex pool);
  std::optional<Trigger> due_offer(PoolIndex pool);
  // Returns true if the partner's request, if it is `wanted`, takes effect now.
  bool grant_request(PoolIndex pool, bool wanted, std::uint64_t decision);
  std::optional<Trigger> due_network_move(Instant now, PoolIndex pool);
  // Moves or offers a pool whose only current copy is the partner's.
  std::optional<Trigger> due_copy_move(Instant now, PoolIndex pool);
  void on_transition(Instant now, PoolIndex pool, const Transition& row);
  void on_release_not_taken(Instant now, PoolIndex pool);
  // Ends the pause after a release that was not taken, and has the limit checked again.
  void allow_giveback(PoolIndex pool);
  void forget_failed_moves(PoolIndex pool);

  [[nodiscard]] std::optional<Instant> giveback_at(PoolIndex pool) const;
  [[nodiscard]] std::optional<Instant> network_move_at(PoolIndex pool) const;
  [[nodiscard]] std::optional<Instant> copy_move_at(PoolIndex pool) const;
  // Why an operator cannot give the pool back.
  [[nodiscard]] std::optional<Refused> giveback_refusal(PoolIndex pool, bool ignore_vetoes) const;
  // True if giveback.limit keeps the pool from going home automatically.
  [[nodiscard]] bool kept_by_limit(PoolIndex pool) const;
  [[nodiscard]] bool pending(PoolIndex pool) const { return entries_[pool].pending.has_value(); }
  [[nodiscard]] bool vetoed(PoolIndex pool) const { return !entries_[pool].vetoes.empty(); }
  [[nodiscard]] bool request_vetoed(PoolIndex pool) const {
    return entries_[pool].request_vetoed || entries_[pool].rolled_back;
  }

 private:
  struct Entry {
    std::optional<Move> pending;
    std::vector<std::string> vetoes;  // the objections from the last veto check
    std::optional<Instant> retry_at;
    bool request_vetoed = false;  // the partner's request is refused until it is withdrawn
    bool rolled_back = false;     // also refused, because the pool failed to stop
    Instant giveback_from;        // no giveback before this time, after a failed move
    Instant network_move_from;
    Instant untaken_until;  // no giveback before this time either, unless the verdict changes
    bool limit_reached = false;
    bool giving_back = false;        // an automatic giveback has begun, and the partner has not taken the pool
    std::vector<Instant> givebacks;  // the times of recent automatic givebacks
    Instant last_failed;             // the giveback that was counted last
    int failed_givebacks = 0;        // consecutive failures; each doubles the wait
    StandbyDirectives standby;       // as last seen
    std::uint32_t pin = 0;           // likewise
  };

  void follow_orders(PoolIndex pool);
  void take_veto(Instant now, const VetoDone& done, const Move& move);
  void count_failed_giveback(Instant now, PoolIndex pool, const Transition& row);
  void discount_aborted_giveback(PoolIndex pool);
  [[nodiscard]] std::optional<Instant> home_safe_at(PoolIndex pool, Instant stable_since) const;
  [[nodiscard]] bool belongs_on_partner(PoolIndex pool) const;
  [[nodiscard]] bool can_offer(PoolIndex pool) const;
  [[nodiscard]] bool can_fail_over(PoolIndex pool) const;
  bool still_wanted(Instant now, PoolIndex pool, const Move& move);

  const PairState& view_;
  Outbox& out_;
  const FenceCoordinator& fence_;
  const FenceLimit& limit_;
  const ClientNetwork& network_;
  std::vector<Entry> entries_ = std::vector<Entry>(view_.pools.size());
};

}  // namespace hapair::agent
