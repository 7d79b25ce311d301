// Decides from both nodes' status whether the pair can survive a drill now. Pure.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/tools/drills/catalogue.h"
#include "agent/tools/render/json.h"

namespace hapair::drills {

struct Point {
  std::string what;     // what must hold
  std::string missing;  // what is wrong, and the remedy; empty if it holds
};

// `here` and `there` are `hapair status --json` of the observer and its partner. If one does not answer, it is null and
// `silence` says why.
struct PairView {
  cli::Json here;
  cli::Json there;
  std::string silence;
};

// Checks that both nodes are healthy and each pool is served at home. Used before and after a drill.
std::vector<Point> protection(const agent::AgentConfig& config, const PairView& view);
// protection(), and this fault's own requirements.
std::vector<Point> readiness(const Fault& fault, const agent::AgentConfig& config, const PairView& view);

// Returns a sentence for each requirement that is not met.
std::vector<std::string> missing_of(const std::vector<Point>& points);

}  // namespace hapair::drills
