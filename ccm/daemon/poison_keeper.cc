#include "ccm/daemon/poison_keeper.h"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <string>

#include "ccm/base/say.h"

namespace hapair::ccm {
namespace {

constexpr int kAnswerVisiblePaces = 10;  // the partner reads this node's page once per interval
constexpr int kAgainInPaces = 10;        // intervals before an unanswered order is written again

std::string_view why_reset(bool ordered) {
  return ordered ? ", as ordered" : ", because hapaird has not confirmed that all pools stopped";
}

std::string ms_text(Duration time) {
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(time).count()) + " ms";
}

}  // namespace

PoisonKeeper::PoisonKeeper(const PairConfig& config, const Clock& clock, Incarnation own, WatchdogKeeper& watchdog,
                           const SysrqTrigger& sysrq)
    : partner_(config.partner),
      bound_(config.poison.bound),
      clock_(&clock),
      watchdog_(&watchdog),
      sysrq_(&sysrq),
      taker_({config.poison.bound, config.poison.reset, kAnswerVisiblePaces * config.pace}),
      giver_(own, kAgainInPaces * config.pace) {}

bool PoisonKeeper::turn(Instant now, std::span<Rail> rails, const AgentPoisonState& agent) {
  const PoisonAnswerLayout before = taker_.answer();
  taker_.set_agent_state(agent.stopped, agent.cannot);
  take_orders(now, rails);
  carry_out(now);
  giver_.ask(agent.asked);
  give_order(now, rails);
  if (taker_.answer() == before) return false;
  tell(before);
  return true;
}

// Stamps each order with a fresh clock reading, because this process may have stalled since `now`. A page requested
// before that time may not show what the partner knew when it gave the order. hapaird's deadline also starts then.
void PoisonKeeper::take_orders(Instant now, std::span<Rail> rails) {
  for (Rail& rail : rails) {
    if (const auto order = rail.take_poison(now, taker_.newest())) taker_.take(clock_->now(), *order);
  }
}

void PoisonKeeper::carry_out(Instant now) {
  switch (taker_.advance(now)) {
    case PoisonTaker::Action::none:
      return;
    case PoisonTaker::Action::reset_by_sysrq:
      say(0, "ccmd: " + partner_.text() + " sent a poison order; resetting this node by sysrq" +
                 std::string(why_reset(taker_.resets())));
      taker_.sysrq_failed(sysrq_->reset());
      [[fallthrough]];
    case PoisonTaker::Action::starve_watchdog:
      taker_.starved(now, watchdog_->starve());
      return;
  }
}

void PoisonKeeper::give_order(Instant now, std::span<Rail> rails) {
  for (Rail& rail : rails) {
    const auto observed = rail.take_poison_observation();
    if (!observed) continue;
    taker_.sees_giver(observed->incarnation);
    giver_.sees(*observed);
  }
  const auto order = giver_.advance(now, std::ranges::any_of(rails, &Rail::connected));
  if (!order) return;
  for (Rail& rail : rails) rail.give_poison(*order);
}

void PoisonKeeper::tell(const PoisonAnswerLayout& before) const {
  const PoisonAnswerLayout answer = taker_.answer();
  const std::string order = "ccmd: poison order " + std::to_string(answer.serial) + " from " + partner_.text() + ": ";
  switch (taker_.state()) {
    case PoisonState::none:
      return say(5,
                 order + "the partner is no longer waiting for an answer; stopped pools restart under the usual rules");
    case PoisonState::accepted:
      if (before.state == answer.state) return say(2, order + "it replaces the previous order and keeps its deadline");
      if (taker_.resets()) return say(0, order + "resetting this node");
      return say(2, order + "hapaird must stop all pools within " + ms_text(bound_));
    case PoisonState::stopped:
      return say(5, order + "obeyed; all pools are stopped");
    case PoisonState::resetting:
      if (before.state == answer.state) return;
      return say(0, order + "the watchdog is no longer fed and will reset this node" +
                        std::string(why_reset(taker_.resets())));
    case PoisonState::cannot:
      return say(2, order + "this node cannot reset itself (" +
                        std::string(text_of(static_cast<PoisonReason>(answer.reason))) +
                        "), so it is not fenced. Stop its pools or power it off");
  }
}

PoisonSelfLayout PoisonKeeper::self() const {
  const PoisonAnswerLayout answer = taker_.answer();
  PoisonSelfLayout self{};
  self.number = taker_.number();
  self.from_incarnation = answer.from_incarnation;
  self.serial = answer.serial;
  self.accepted_at_ns = ns_of(taker_.accepted_at());
  // hapaird learns of a reset order only once the reset has begun, so that an order that cannot be obeyed leaves the
  // pools running.
  const bool told = !taker_.resets() || taker_.state() == PoisonState::resetting;
  self.state = told ? answer.state : static_cast<std::uint8_t>(PoisonState::none);
  self.reason = answer.reason;
  self.asked = giver_.asked();
  self.progress = static_cast<std::uint8_t>(giver_.progress());
  self.partner_reason = giver_.partner_reason();
  self.partner_error = giver_.partner_error();
  return self;
}

}  // namespace hapair::ccm
