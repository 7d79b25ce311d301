#include "agent/core/messages/move_messages.h"

#include <fmt/core.h>

#include "agent/core/model/event_kinds.h"
#include "agent/core/model/model.h"
#include "ccm/base/join.h"

namespace hapair::agent::msg {

Message GivebackLimitReached::render(const Names& names) const {
  return {Severity::warning, "giveback-limit",
          fmt::format(
              "{0} stays here: it was automatically given back to {1} {2} within {3:.0f} min and returned each time. "
              "Find out why it fails on {1}, then run: hapair giveback {0}",
              names.pool, names.partner, times(given), ms_of(window) / 60'000)};
}

Message VetoesAsked::render(const Names& names) const {
  return {Severity::info, event_kind::kVetoesAsked, fmt::format("{}: running veto checks", names.pool)};
}

std::string MoveVetoed::render(const Names& names) const {
  return fmt::format("move to {} vetoed: {}", names.partner, joined(vetoes, "; "));
}

Message Vetoed::render(const Names& names) const {
  std::string to_do = fmt::format("hapair giveback {} --ignore-vetoes", names.pool);
  if (move == PoolEvent::giveback_due || move == PoolEvent::standby)
    to_do = fmt::format("retrying every {:.0f} s; {}", ms_of(retry) / 1000, to_do);
  if (move == PoolEvent::partner_wants)
    to_do = fmt::format("on {}, hapair takeover {} --ignore-vetoes", names.partner, names.pool);
  return {Severity::warning, event_kind::kVetoed,
          fmt::format("{}: {}; {} overrides the veto", names.pool, cause.render(names), to_do)};
}

Message VetoOverridden::render(const Names& names) const {
  return {Severity::warning, "veto-overridden",
          fmt::format("{}: veto overridden on request: {}", names.pool, joined(vetoes, "; "))};
}

Message GivebackOvertaken::render(const Names& names) const {
  return {Severity::warning, event_kind::kVetoed,
          fmt::format("{}: giveback cancelled because the pool is now in state {} ({})", names.pool, text_of(state),
                      reason)};
}

Message GivebackCancelled::render(const Names& /*names*/) const {
  return {Severity::warning, event_kind::kVetoed, std::string(refusal)};
}

std::string NotServedHere::render(const Names& names) const {
  if (state == PoolState::elsewhere) return fmt::format("{} is not served here; {} owns it", names.pool, names.partner);
  return fmt::format("{} is not served here; its state is {} ({})", names.pool, text_of(state), reason);
}

std::string VetoesRunning::render(const Names& names) const {
  return fmt::format("{}: its veto checks are already running", names.pool);
}

std::string FenceInFlight::render(const Names& names) const {
  return fmt::format("{}: a power-off may still reach {}. Try again when the fence device has answered", names.pool,
                     names.partner);
}

std::string PartnerCannotTake::render(const Names& names) const {
  return fmt::format("{}: {} cannot take the pool because it is {}{}{}", names.pool, names.partner,
                     heartbeat::text_of(verdict), one_way == OneWay::no ? "" : fmt::format(" ({})", text_of(one_way)),
                     view && view->leaving                                ? ", and is shutting down"
                     : view && view->evacuating                           ? ", and is about to be reset"
                     : view && view->in_standby()                         ? ", and is in standby"
                     : view && view->node_state == NodeState::maintenance ? ", and is in maintenance"
                     : view && view->node_state == NodeState::offline     ? ", and is offline"
                                                                          : "");
}

std::string PartnerNetworkDown::render(const Names& names) const {
  return fmt::format("{0}: clients cannot reach {1} as well as this node. See hapair status on {1}", names.pool,
                     names.partner);
}

std::string FailedOnPartner::render(const Names& names) const {
  return fmt::format(
      "{0}: the pool recently failed on {1}, or cannot run there. Repair the cause, then run on that node: hapair "
      "takeover {0}",
      names.pool, names.partner);
}

}  // namespace hapair::agent::msg
