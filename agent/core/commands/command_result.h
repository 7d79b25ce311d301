#pragma once

#include <expected>
#include <string>

#include "agent/core/model/engine_events.h"

namespace hapair::agent {

// The error says why the command is refused.
using CommandResult = std::expected<CommandReply, std::string>;

}  // namespace hapair::agent
