// Carries out one step of `hapair apply` on this node.
#pragma once

#include <expected>
#include <string>
#include "agent/tools/cli/apply/node_messages.h"
#include "agent/tools/client/contact.h"

namespace hapair::cli {

// The caller holds the lock for a step that changes something.
std::expected<nlohmann::json, std::string> run_step(const Common& common, ApplyStep step, const Delivery& delivery);

// `hapair apply-step`: reads one request from standard input, and prints the answer.
Exit serve_step(const Common& common);

}  // namespace hapair::cli
