#include "agent/core/fencing/fence_coordinator.h"

#include <algorithm>
#include <utility>

#include "ccm/base/check.h"

namespace hapair::agent {
namespace {

constexpr Duration kFirstBackoff = std::chrono::seconds(5);
constexpr Duration kLongestBackoff = std::chrono::seconds(60);

}  // namespace

FenceCoordinator::Actions FenceCoordinator::set_claims(const Claims& claims) {
  Actions actions;
  if (in_flight()) {
    const bool stop = !claims.need_fence && cancel();
    const bool withdraw = !claims.any && phase_ == Phase::running && !std::exchange(poison_withdrawn_, true);
    if (stop || withdraw) actions.cancel = CancelFence{.withdraw_poison = withdraw};
    return actions;
  }
  if (claims.need_fence) return actions;
  failures_ = 0;
  if (phase_ == Phase::retrying) phase_ = Phase::idle;
  actions.refund = !may_have_acted_ && std::exchange(counted_, false);
  if (!claims.partner_down) {
    phase_ = Phase::idle;
    holds_claims_back_ = counted_ = may_have_acted_ = false;
    backoff_ = {};
  }
  return actions;
}

bool FenceCoordinator::start(Instant now, bool automatic) {
  HAPAIR_CHECK(may_start(), "one round at a time");
  phase_ = Phase::running;
  began_at_ = now;
  cancelled_ = poison_withdrawn_ = false;
  return automatic && !std::exchange(counted_, true);
}

bool FenceCoordinator::cancel() { return phase_ == Phase::running && !std::exchange(cancelled_, true); }

bool FenceCoordinator::abandon() {
  if (!in_flight()) return false;
  phase_ = Phase::idle;
  may_have_acted_ = true;
  return true;
}

void FenceCoordinator::verify(const FenceReport& report, Instant until) {
  phase_ = Phase::verifying;
  unverified_ = report;
  deadline_ = until;
}

FenceCoordinator::Outcome FenceCoordinator::on_result(Instant now, FenceResult result, const EnginePolicy& policy) {
  phase_ = Phase::idle;
  may_have_acted_ |= result != FenceResult::failed;
  if (result == FenceResult::confirmed) {
    failures_ = 0;
    counted_ = may_have_acted_ = false;
    backoff_ = {};
    return Outcome::confirmed;
  }
  if (cancelled_) return Outcome::cancelled;
  if (++failures_ < policy.fence_attempts) {
    phase_ = Phase::retrying;
    deadline_ = now + policy.fence_retry;
    return Outcome::retry;
  }
  failures_ = 0;
  backoff_ = std::clamp(2 * backoff_, kFirstBackoff, kLongestBackoff);
  back_off_until(now + std::max(backoff_, policy.fence_retry));
  return Outcome::give_up;
}

void FenceCoordinator::back_off_until(Instant until) {
  phase_ = Phase::backing_off;
  holds_claims_back_ = true;
  deadline_ = until;
}

void FenceCoordinator::hurry(Instant now) {
  if (!in_flight()) deadline_ = now;
}

bool FenceCoordinator::tick(Instant now) {
  if (in_flight() || now < deadline().value_or(now)) return false;
  phase_ = Phase::idle;
  return std::exchange(holds_claims_back_, false);
}

std::optional<Instant> FenceCoordinator::deadline() const {
  return phase_ == Phase::idle || phase_ == Phase::running ? std::nullopt : std::optional(deadline_);
}

}  // namespace hapair::agent
