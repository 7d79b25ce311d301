#include "agent/core/lease/lease_basis.h"

#include <algorithm>
#include <utility>
#include "agent/core/arbiter/lease.h"

namespace hapair::agent {
namespace {

// A restarted hapaird has this long to end a lease if its configuration no longer has any.
constexpr Duration kFallbackLease = std::chrono::seconds(5);

}  // namespace

LeaseBasis::LeaseBasis(const EngineConfig& config, Outbox& out, const OwnershipStore& store, bool enabled)
    : config_(config), out_(out), store_(store), enabled_(enabled) {}

bool LeaseBasis::update(Instant now, const LeasePreconditions& preconditions) {
  preconditions_ = preconditions;
  if (!requested_ && !inherited_) inherited_ = preconditions.fed_until;
  const bool guarded = preconditions.watchdog && preconditions.fed_until && *preconditions.fed_until > now;
  if (!guarded) guarded_since_.reset();
  if (!guarded || guarded_since_) return false;
  guarded_since_ = now;
  return true;
}

void LeaseBasis::feed_until(std::optional<Instant> until) {
  if (reset_at_) until = std::min(until.value_or(*reset_at_), *reset_at_);
  if (requested_ ? requested_->until == until : !until && !preconditions_.fed_until) return;
  requested_ = FeedUntil{until};
  out_.send(*requested_);
}

void LeaseBasis::close_gate(const CloseGateAt& command) {
  if (std::exchange(gate_, command) != command) out_.send(command);
}

// An earlier release would neither end the replication link nor expect its partner to go on running.
bool LeaseBasis::gated() const {
  const std::optional<LeaseTerms>& promised = store_.wanted().pair.bound;
  const auto bypasses = [](const PoolPlan& pool) {
    return std::ranges::any_of(pool.resources, &ResourcePlan::bypasses_gate);
  };
  return gate_covers_ && config_.has_witness() && partner_knows_gate_.value_or(promised && promised->gated()) &&
         std::ranges::none_of(config_.pools, bypasses);
}

Duration LeaseBasis::configured_duration() const {
  return config_.policy.lease.count() > 0 ? config_.policy.lease : kFallbackLease;
}

Duration LeaseBasis::configured_feeding() const {
  return configured_duration() + lease_grace(config_.policy.lease_stop, config_.policy.watchdog_timeout);
}

// How much sooner the feeding must end to keep the promise. Zero if a slower watchdog leaves no room for a lease.
std::chrono::milliseconds LeaseBasis::excess() const {
  const std::optional<LeaseTerms>& promised = store_.wanted().pair.bound;
  if (!promised) return {};
  const LeaseTerms wanted = terms();
  const auto excess = std::max(wanted.over - promised->over, wanted.fed - promised->fed);
  const bool has_room = wanted.fed - excess >= std::min<Duration>(configured_duration(), promised->fed);
  return excess.count() > 0 && has_room ? excess : std::chrono::milliseconds();
}

Duration LeaseBasis::duration() const {
  return std::min<Duration>(configured_duration(), promised_feeding() - excess());
}

Duration LeaseBasis::grace() const { return configured_feeding() - excess() - duration(); }

LeaseTerms LeaseBasis::applied_terms() const {
  return {.over = lease_over() - excess(), .fed = terms().fed - excess(), .arbiter = digest()};
}

LeaseTerms LeaseBasis::terms() const {
  const auto fed = std::chrono::ceil<std::chrono::milliseconds>(promised_feeding());
  return {.over = lease_over(), .fed = std::min(fed, lease_over()), .arbiter = digest()};
}

std::chrono::milliseconds LeaseBasis::lease_over() const {
  if (!enabled_ || !has_guard()) return {};
  return std::chrono::ceil<std::chrono::milliseconds>(promised_feeding() +
                                                      (gated() ? Duration{} : preconditions_.bound));
}

}  // namespace hapair::agent
