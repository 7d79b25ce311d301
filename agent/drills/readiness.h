// Whether a pair could survive a drill now, from what both of its nodes say of themselves. Pure.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/drills/catalogue.h"
#include "agent/render/json.h"

namespace hapair::drills {

struct Point {
  std::string what;     // what must hold
  std::string missing;  // why it does not, and what to do; empty: it holds
};

// `here` and `there`: `hapair status --json` of the observer and of its partner; null where one does not answer, and
// `silence` says why.
struct PairView {
  cli::Json here;
  cli::Json there;
  std::string silence;
};

// That both nodes are well and each pool is served at home: before a drill, and again at its end.
std::vector<Point> protection(const agent::AgentConfig& config, const PairView& view);
// That, and what this fault needs besides.
std::vector<Point> readiness(const Fault& fault, const agent::AgentConfig& config, const PairView& view);

// What is missing, a sentence each.
std::vector<std::string> missing_of(const std::vector<Point>& points);

}  // namespace hapair::drills
