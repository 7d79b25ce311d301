// The arguments common to all commands. A command that changes more than pools takes extra parameters.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "agent/core/flow/pool_driver.h"
#include "agent/core/messages/command_messages.h"
#include "agent/core/view/engine_state.h"

namespace hapair::agent {

// The error says why the command is refused.
using CommandResult = std::expected<CommandReply, Refused>;

struct CommandCall {
  const EngineState& view;
  Outbox& out;
  PoolDriver& driver;
  Instant now;
  const OperatorCommand& command;

  // Takes a message, or a pool and a message.
  [[nodiscard]] std::unexpected<std::string> refuse(const auto&... message) const {
    return std::unexpected(out.render(message...));
  }
  // For a command that moves `pools`.
  [[nodiscard]] CommandReply accept(std::string text, std::uint64_t decision,
                                    const std::vector<PoolIndex>& pools) const {
    CommandReply reply{true, std::move(text), decision};
    for (const PoolIndex pool : pools) reply.pools.push_back(view.config.pools[pool].name);
    return reply;
  }
  [[nodiscard]] bool names_one_pool() const {
    return command.pools.size() == 1 && command.pools.front() < view.pools.size();
  }
};

}  // namespace hapair::agent
