#include "agent/core/view/invariants.h"

#include <initializer_list>
#include <string_view>

namespace hapair::agent {
namespace {

struct Implication {
  bool condition;
  bool consequence;
  std::string_view text;
};

std::optional<std::string> first_broken(std::string_view subject, std::initializer_list<Implication> rules) {
  for (const Implication& rule : rules) {
    if (rule.condition && !rule.consequence) return std::string(subject).append(": ").append(rule.text);
  }
  return std::nullopt;
}

std::optional<std::string> broken_for_pool(const EngineState& state, PoolIndex index) {
  const PoolMachine& pool = state.pools[index];
  const PoolDurable& wanted = state.store.wanted(index);
  const PoolDurable& stored = state.store.durable(index);
  const NodeLease& lease = state.node_lease;
  const Instant now = state.lifecycle.last_step();
  const bool serves = pool.in(PoolState::starting, PoolState::serving);
  const bool under_lease = serves && lease.binds(index) && !lease.freezes(now, index);
  return first_broken(
      state.config.pools[index].name.view(),
      {
          {serves, stored.held && stored.owner == state.config.self, "a pool that runs is held on disk"},
          {serves, !wanted.released && wanted.claim == Epoch(), "a pool that runs is neither released nor claimed"},
          {serves, !state.ownership.partner_runs_above(index), "a pool stops for a newer owner"},
          {serves, !state.poison.pending(), "a pool stops for a poison order"},
          {under_lease, now < lease.end_of(index), "a bound node runs a pool only until its lease ends"},
          {under_lease, !lease.revoked(), "a bound node runs no pool after a revocation"},
          {under_lease && lease.covered(index) && state.basis.guarded_since(), state.basis.deadline().has_value(),
           "a bound node that serves has a watchdog deadline"},
          {pool.in(PoolState::fencing), stored.claim != Epoch(), "a claim is on disk before its proof is sought"},
          {pool.in(PoolState::released), stored.released && !stored.held, "a release is on disk before it is offered"},
          {wanted.held, wanted.owner == state.config.self && !wanted.released, "only the owner holds a pool"},
          {true, wanted.epoch >= stored.epoch, "an epoch does not fall"},
      });
}

}  // namespace

std::optional<std::string> broken_invariant(const EngineState& state) {
  if (!state.lifecycle.active()) return std::nullopt;
  for (PoolIndex i = 0; i < state.pools.size(); ++i) {
    if (auto broken = broken_for_pool(state, i)) return broken;
  }
  const PublishedLease lease = state.agreement.published();
  const PairRecord& stored = state.store.durable().pair;
  return first_broken("the node",
                      {
                          {lease.offered, stored.bound.has_value(), "a lease is on disk before it is offered"},
                          {stored.armed.has_value(), lease.armed, "a node that is armed on disk says so"},
                          {state.partner.too_old(), !state.partner.view() && !state.store.wanted().pair.armed,
                           "nothing rests on a partner that is too old"},
                      });
}

}  // namespace hapair::agent
