// The timeouts that OCF agents advise in their metadata. They are minimums, so they only raise hapair's defaults.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agent/base/os/process.h"
#include "agent/daemon/resources/agent_parameters.h"
#include "agent/daemon/resources/resource_call.h"
#include "ccm/base/time.h"

namespace hapair::agent {

using AdvisedTimeouts = std::array<Duration, 3>;  // by ResourceAction; zero: none

AdvisedTimeouts parse_advice(const std::string& metadata);

class AgentAdvice {
 public:
  // Queries each agent type's metadata once, one at a time. `changed` is called from the loop after each useful answer.
  AgentAdvice(ProcessRunner& runner, const std::vector<PoolConfig>& pools, const ResourcePlaces& places,
              std::function<void()> changed);

  // Queries the agent types in `pools` that have not been queried yet.
  void learn(const std::vector<PoolConfig>& pools, const ResourcePlaces& places);
  // Empty until the resource's agent has returned its metadata.
  [[nodiscard]] std::vector<ParameterProblem> problems_of(const ResourceConfig& resource) const;
  // Raises the timeouts that the configuration does not set.
  void apply(std::vector<PoolConfig>& pools) const;

 private:
  void ask_next();

  ProcessRunner* runner_;
  std::function<void()> changed_;
  std::map<std::string, ProcessSpec> unasked_;  // by type
  std::map<std::string, AdvisedTimeouts> advice_;
  std::map<std::string, AgentParameters> parameters_;
  std::unique_ptr<RunningProcess> asking_;
};

}  // namespace hapair::agent
