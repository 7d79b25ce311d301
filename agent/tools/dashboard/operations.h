// The daily operations that the page can post.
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

struct Order {
  std::string operation;  // as in dashboard.operations
  control::v1::Request request;
};
// `route` is takeover, giveback or operation.
std::expected<Order, std::string> order_in(const std::string& route, const std::string& body);

// A resource is restarted on the node that serves it. A cleanup covers both nodes, and without a resource all of them.
std::expected<control::v1::CommandReply, cli::Failure> run_order(const cli::Common& contact,
                                                                 const control::v1::StatusReply& status,
                                                                 const control::v1::Request& request);

}  // namespace hapair::dashboard
