#include "agent/core/messages/recovery_messages.h"

#include <fmt/core.h>

#include <string>

#include "agent/core/model/model.h"

namespace hapair::agent::msg {

Message ClientNetworkChanged::render(const Names& names) const {
  if (problem.empty())
    return {Severity::notice, "client-network-back",
            fmt::format("{}: this node's client network works again", names.pool)};
  return {Severity::warning, "client-network-lost",
          fmt::format("{}: clients may not reach this node: {}", names.pool, problem)};
}

Message EvacuationStarted::render(const Names& names) const {
  return {Severity::error, "evacuation-started",
          fmt::format("{} cannot be released, so this node will be fenced or reset (on_stop_failure){}", pools,
                      hands_over ? fmt::format("; first handing its other pools to {}", names.partner) : "")};
}

Message EvacuationComplete::render(const Names& names) const {
  std::string text = partner_fences ? fmt::format("asking {} to fence this node", names.partner)
                     : has_watchdog ? std::string("the watchdog is no longer fed, and will reset this node")
                                    : std::string("resetting this node");
  if (partner_fences && (has_watchdog || resets_itself))
    text += fmt::format("; {} if that has not happened in {:.0f} s",
                        has_watchdog ? "the watchdog resets it" : "it resets itself", ms_of(wait) / 1000);
  return {Severity::error, "evacuation-complete", text};
}

Message EvacuationCancelled::render(const Names& /*names*/) const {
  return {Severity::notice, "evacuation-cancelled", "this node no longer asks to be fenced or reset"};
}

Message ShutdownOverdue::render(const Names& names) const {
  return {Severity::error, "partner-stop-failed",
          fmt::format("{}: the shutdown of {} hangs, and it has not released the pool; a takeover needs a fence",
                      names.pool, names.partner)};
}

Message PartnerStopFailed::render(const Names& names) const {
  return {Severity::error, "partner-stop-failed",
          fmt::format("{0}: {1} failed to stop or release it{2}. See hapair why on {1}", names.pool, names.partner,
                      served_here ? ", although it is served here" : ", so it may not be served")};
}

}  // namespace hapair::agent::msg
