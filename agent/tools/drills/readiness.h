// Decides from both nodes' status whether the pair can survive a drill now. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/tools/drills/catalogue.h"
#include "proto/control.pb.h"

namespace hapair::drills {

struct Point {
  std::string what;     // what must hold
  std::string missing;  // what is wrong, and the remedy; empty if it holds
};

using Status = control::v1::StatusReply;

// The status of the observer and of its partner. If one does not answer, `silence` says why.
struct PairView {
  std::optional<Status> here;
  std::optional<Status> there;
  std::string silence;
};

// Checks that both nodes are healthy and each pool is served at home. Used before and after a drill.
std::vector<Point> protection(const agent::AgentConfig& config, const PairView& view);
// protection(), and this fault's own requirements.
std::vector<Point> readiness(const Fault& fault, const agent::AgentConfig& config, const PairView& view);

// Returns a sentence for each requirement that is not met.
std::vector<std::string> missing_of(const std::vector<Point>& points);

}  // namespace hapair::drills
