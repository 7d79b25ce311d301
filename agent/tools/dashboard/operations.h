// The daily operations of POST /api/operation, and both nodes' events.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include "agent/tools/client/contact.h"
#include "agent/tools/render/json.h"
#include "proto/control.pb.h"

namespace hapair::dashboard {

// Parses {"action": "pool-move", "pool": "pool-a", "node": "beta", "reason": "test", "seconds": 600}. An unknown key is
// refused, because ignoring it could change the meaning.
std::expected<control::v1::Request, std::string> operation_asked(const std::string& body);

// A resource is restarted on the node that serves it, and cleaned up on both.
std::expected<control::v1::CommandReply, cli::Failure> run_operation(const std::string& socket,
                                                                     const control::v1::Request& request);

// {"events": [...], "problem": "..."}, oldest first. `problem` says why the partner's events are missing.
std::expected<cli::Json, cli::Failure> recent_events(const std::string& socket);

}  // namespace hapair::dashboard
