// The leases of single ownerships, for a partner before 0.5.0: agreeing on them, renewing and cancelling them, and
// limiting the watchdog to their end. The safety argument is in agent/core/arbiter/lease.h.
//
// This folder can be deleted when such partners are no longer supported.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/lease/lease_basis.h"
#include "agent/core/lease/lease_source.h"
#include "agent/core/lease/partner_leases.h"
#include "agent/core/messages/lease_messages.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/model.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/pair/pair_state.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class LeaseManager {
 public:
  LeaseManager(const PairState& view, Outbox& out, OwnershipStore& store, LeaseBasis& basis,
               PartnerLeases& partner_leases, LeaseSource& source)
      : view_(view), out_(out), store_(store), basis_(basis), partner_leases_(partner_leases), source_(source) {}

  // Without an ownership record, whatever runs may be under a lease of an earlier hapaird.
  void assume_unknown_past();
  void on_lease_preconditions(Instant now, const LeasePreconditions& preconditions);
  void on_checks(Instant now, const std::vector<LeaseSource::Check>& checks);
  // Called whenever the pool is reconciled.
  void update(Instant now, PoolIndex pool);
  // Returns why the pool must stop now, if it must.
  std::optional<msg::LeaseLost> take_loss(Instant now, PoolIndex pool);
  // Asks the partner to cancel the lease.
  void give_up(Instant now, PoolIndex pool, const msg::LeaseProblem& problem);
  // Called at the end of a step, in this order.
  void poll_pool(Instant now, PoolIndex pool, bool claim_holds);
  // Returns the watchdog's deadline.
  std::optional<Instant> poll_node(Instant now);
  void log_left_under_lease(Instant now);

  // The pool may run only under a lease, and has none now.
  [[nodiscard]] bool expired(Instant now, PoolIndex pool) const {
    return store_.leased(pool) && now >= leases_[pool].until;
  }
  // The pool may run only under a lease, and the partner has claimed or taken it.
  [[nodiscard]] bool claimed(PoolIndex pool) const;
  [[nodiscard]] bool lost_to_claim(PoolIndex pool) const { return leases_[pool].lost_to_claim; }
  [[nodiscard]] bool offered(PoolIndex pool) const { return leases_[pool].offered; }
  [[nodiscard]] bool cancelling(PoolIndex pool) const { return store_.leased(pool) && leases_[pool].cancelling; }
  // When the running pool's lease expires unless it is renewed.
  [[nodiscard]] std::optional<Instant> end_of(PoolIndex pool) const;
  // A shutdown waits until the leases of pools left running are cancelled, or the watchdog would reset the node. It
  // also waits until the partner has cancelled the leases of its own pools.
  [[nodiscard]] bool delays_exit(Instant now) const;
  void add_wakeups(Wakeup& wakeup, PoolIndex pool, bool claim_holds) const;

 private:
  struct Lease {
    Instant until;                          // zero: this hapaird has had none yet
    std::optional<Instant> prepared_until;  // the watchdog's deadline for a lease that is about to begin
    Instant offer_from;                     // no new lease is offered before this time
    Instant steady_at;                      // when the last failure of the checks stops counting
    bool offered = false;                   // the partner is told that the pool runs under a lease
    bool cancelling = true;                 // initially true, to cancel an earlier hapaird's lease
    std::uint64_t cancel_serial = 1;        // the first status that requests the cancellation
    bool lost_to_claim = false;
    bool past_unknown = false;
    bool absence_logged = false;
  };

  void forget(PoolIndex pool);
  void finish_cancellation(PoolIndex pool);
  void ask_to_cancel(PoolIndex pool);
  void review_offer(Instant now, PoolIndex pool);
  void make_offer(Instant now, PoolIndex pool);
  void prepare(Instant now, PoolIndex pool);
  void log_absence(Instant now, PoolIndex pool);
  [[nodiscard]] bool partner_leaves() const;
  [[nodiscard]] bool can_offer(Instant now, PoolIndex pool) const;
  [[nodiscard]] bool fresh(Instant now, PoolIndex pool) const;
  [[nodiscard]] Instant renewal_deadline(PoolIndex pool) const;
  [[nodiscard]] bool lapsed(Instant now, PoolIndex pool) const;
  [[nodiscard]] bool left_running(PoolIndex pool) const;
  [[nodiscard]] std::optional<Instant> watchdog_deadline(PoolIndex pool) const;
  [[nodiscard]] std::optional<Instant> absence_at(PoolIndex pool) const;
  [[nodiscard]] msg::LeaseProblem problem(Instant now, PoolIndex pool) const;

  const PairState& view_;
  Outbox& out_;
  OwnershipStore& store_;
  LeaseBasis& basis_;
  PartnerLeases& partner_leases_;
  LeaseSource& source_;
  std::vector<Lease> leases_ = std::vector<Lease>(view_.pools.size());
  bool exit_logged_ = false;
};

}  // namespace hapair::agent
