#include "agent/core/messages/copy_messages.h"

#include <fmt/core.h>

namespace hapair::agent::msg {

std::string_view describe(CopyState state) {
  switch (state) {
    case CopyState::none:
      return "is not reported";
    case CopyState::unknown:
      return "may have missed writes";
    case CopyState::absent:
      return "has no working disk";
    case CopyState::stale:
      return "is out of date";
    case CopyState::current:
      return "is current";
    case CopyState::sole:
      return "is the only current one";
  }
  return "is in an unknown state";
}

Message CopyChanged::render(const Names& names) const {
  return {state == CopyState::current && linked ? Severity::notice : Severity::warning,
          "copy-state",
          fmt::format("{}: this node's copy {}; the replication link is {}", names.pool, describe(state),
                      linked ? "up" : "down"),
          {{"copy", std::string(text_of(state))}, {"link", linked ? "up" : "down"}}};
}

Message WritesHeld::render(const Names& names) const {
  return {Severity::warning, "writes-held",
          fmt::format("{}: writes wait until the copy on {} can no longer be served", names.pool, names.partner)};
}

std::string WitnessUnread::render(const Names& names) const {
  return fmt::format(
      "{1} still waits for the witness, which alone can show whether {0} has written to it; repair the witness, or if "
      "you "
      "know that {0} has been off since the witness failed, run: hapair confirm-down --force {0}",
      names.partner, names.pool);
}

Message HoldEnded::render(const Names& names) const {
  const auto resumed = [&](const std::string& why) -> Message {
    return {Severity::notice, "writes-resumed", fmt::format("{}: writes no longer wait: {}", names.pool, why)};
  };
  switch (cause) {
    case Cause::link_back:
      return resumed("the replication link is back, or the pool has stopped");
    case Cause::partner_outdated:
      return resumed(fmt::format("{} has marked its copy as outdated", names.partner));
    case Cause::partner_off:
      return resumed(fmt::format("{} has been down since its copy was last connected", names.partner));
    case Cause::witness:
      return resumed(fmt::format("the witness has chosen this copy, so the one on {} cannot be served", names.partner));
    case Cause::not_owner:
    case Cause::not_current:
      break;
  }
  return {Severity::error, "writes-refused",
          fmt::format("{}: writes to this copy alone are refused, because {}", names.pool,
                      cause == Cause::not_owner ? "this node does not own the pool" : "it is not current")};
}

Message OutdatingEnded::render(const Names& names) const {
  if (problem.empty()) {
    return {Severity::warning, "copy-outdated",
            fmt::format("{}: this node's copy is marked as outdated, so that {} can write alone", names.pool,
                        names.partner)};
  }
  return {Severity::error, "copy-not-outdated",
          fmt::format("{}: this node's copy cannot be marked as outdated, so writes on {} may wait: {}", names.pool,
                      names.partner, problem)};
}

std::string CopyIneligible::render(const Names& names) const {
  const std::string_view node = here ? names.self : names.partner;
  if (!is_current(state)) return fmt::format("the copy of {} on {} {}", names.pool, node, describe(state));
  return fmt::format("the copy of {} on {} is not confirmed as current by {}", names.pool, node,
                     here ? names.partner : names.self);
}

}  // namespace hapair::agent::msg
