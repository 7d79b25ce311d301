// What an operator has forbidden, here or at the partner: how it is kept, what it holds back, how it ends.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/core/engine.h"

namespace hapair::agent {
namespace {

// Nothing of the pool is on the way to somewhere else.
bool at_rest(PoolState state) {
  switch (state) {
    case PoolState::probing:
    case PoolState::unsettled:
    case PoolState::elsewhere:
    case PoolState::serving:
    case PoolState::failed:
      return true;
    case PoolState::asking:
    case PoolState::requesting:
    case PoolState::claiming:
    case PoolState::fencing:
    case PoolState::acquiring:
    case PoolState::starting:
    case PoolState::stopping:
    case PoolState::releasing:
    case PoolState::released:
      return false;
  }
  return false;
}

}  // namespace

void Engine::command_inhibit(Instant now, const OperatorCommand& command) {
  if (lifecycle_.offline()) return refuse(now, command, "this node is offline: " + node_reason().text());
  if (command.reason.empty()) return refuse(now, command, "a reason is required; it is shown in hapair status");
  if (command.reason.size() > kReasonBytes) {
    return refuse(now, command,
                  fmt::format("the reason is {} bytes long; the limit is {}", command.reason.size(), kReasonBytes));
  }
  if (command.what == Inhibited::maintenance) {
    for (PoolIndex i = 0; i < pools_.size(); ++i) {
      if (pools_[i].state() == PoolState::serving && !pools_[i].sequence().steady()) {
        return refuse(
            now, command,
            fmt::format("a resource of {} is restarting; try again when it has finished", plan(i).name.view()));
      }
      if (at_rest(pools_[i].state())) continue;
      return refuse(now, command,
                    fmt::format("{} is in state {} ({}); try again when that has finished", plan(i).name.view(),
                                text_of(pools_[i].state()), pools_[i].reason()));
    }
  }
  const Inhibition& inhibition =
      inhibitions_.set(now, command.what, command.by, command.reason, command.length.value_or(std::chrono::seconds(0)));
  if (command.what == Inhibited::maintenance) driver_.apply_maintenance(now);
  const msg::InhibitionEffect effect{command.what, inhibition,
                                     partner_.responds() ? std::nullopt : std::optional(partner_.verdict()),
                                     store_.failing()};
  out_.log(now, 0, msg::InhibitionStarted{effect, command.by});
  out_.reply({true, out_.render(effect), 0});
}

void Engine::command_allow(Instant now, const OperatorCommand& command) {
  if (!inhibitions_.get(command.what).on) {
    const bool partners = command.what == Inhibited::maintenance && inhibitions_.get(Inhibited::partner_maintenance).on;
    return refuse(
        now, command,
        partners
            ? fmt::format("{} is in maintenance, not this node; end it there, or run hapair takeover to take its pools",
                          config_.partner.view())
            : fmt::format("{} is not {} here", text_of(command.what),
                          command.what == Inhibited::maintenance ? "on" : "disabled"));
  }
  const msg::InhibitionEnded end{command.what, msg::InhibitionEnd::requested, command.by};
  inhibitions_.end(now, end);
  if (command.what == Inhibited::maintenance) driver_.apply_maintenance(now);
  out_.reply({true, out_.render(end).text, 0});
}

}  // namespace hapair::agent
