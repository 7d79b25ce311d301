// `hapair drill list` and `plan`, as text and as JSON. Pure.
#pragma once

#include <string>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/config/drill_config.h"
#include "agent/tools/drills/catalogue.h"
#include "agent/tools/drills/readiness.h"
#include "agent/tools/render/json.h"

namespace hapair::drills {

cli::Json catalogue_json(const agent::AgentConfig& config);
std::string catalogue_text(const agent::AgentConfig& config);

struct Plan {
  const Fault* fault = nullptr;
  std::string pair;
  std::string node;
  std::string partner;
  std::vector<Point> points;
  cli::Json expected;
  std::vector<std::string> timeline;  // of a takeover, with this configuration
};

// The expected result with this configuration, calculated as `hapair check` does.
cli::Json expectation(const Fault& fault, const agent::AgentConfig& config);

Plan plan_of(const Fault& fault, const agent::AgentConfig& config, std::vector<Point> points);
std::string plan_text(const Plan& plan);
cli::Json plan_json(const Plan& plan);

}  // namespace hapair::drills
