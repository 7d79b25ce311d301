#include "agent/core/status/fence_advisor.h"

#include <fmt/core.h>

#include <string_view>
#include <utility>

#include "agent/core/messages/fence_messages.h"

namespace hapair::agent {

NodeReason fence_obstacle(const EngineState& view, FenceRule rule) {
  const std::string_view partner = view.config.partner.view();
  switch (rule) {
    case FenceRule::never_heard:
      return {fmt::format("{} has not been heard, and is not proven to be off", partner), ""};
    case FenceRule::preempted:
      return {fmt::format("{} has taken this node's disks", partner), "repair the links"};
    case FenceRule::partner_lives:
      return {fmt::format("{} shows life on its disks", partner), "repair the links"};
    case FenceRule::no_clients:
      return {fmt::format("no client can reach this node, and {} may still serve them", partner),
              "repair the client network"};
    case FenceRule::quorum:
      return {fmt::format(
                  "{} is silent, but Corosync {}", partner,
                  view.source().partner_is_member() ? "still lists it as a member" : "reports no quorum for this node"),
              "repair the links"};
    case FenceRule::only_copy:
      return {fmt::format("{} may still serve {}, and has its only current copy", partner,
                          view.config.pools[view.rules.only_copy_on_partner().value_or(0)].name.view()),
              "repair the links"};
    case FenceRule::not_needed:
    case FenceRule::on_hold:
    case FenceRule::signs_pending:
    case FenceRule::lease_expires:
    case FenceRule::answer_pending:
    case FenceRule::turn:
    case FenceRule::backoff:
    case FenceRule::limit:
    case FenceRule::allowed:
      break;
  }
  return {};
}

NodeReason or_confirmation(const EngineState& view, std::string why, std::string_view first) {
  return {.why = std::move(why),
          .to_do = fmt::format("{}; or {}", first, view.out.render(msg::HowToTakeOver{true})),
          .confirms = true};
}

bool last_fence_failed(const EngineState& view) {
  return view.history.last() && view.history.last()->result != FenceResult::confirmed;
}

}  // namespace hapair::agent
