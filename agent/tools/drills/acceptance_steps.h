// The tests with which one node accepts its partner. Each covers something that the configuration relies on.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "agent/tools/drills/setting.h"

namespace hapair::drills {

struct StepContext {
  const cli::Common& common;
  const Setting& setting;
  Duration patience;
};

// The measurement, or why the test failed.
using StepResult = std::expected<std::string, std::string>;

struct AcceptanceStep {
  std::string name;
  std::string subject{};  // a link, pool or drill
  StepResult (*test)(const std::string& subject, const StepContext& context) = nullptr;
  bool overdue = false;  // hapaird has no result for the device, so an earlier one does not count
  std::string fault{};   // what the partner must allow
};

// Both nodes have answered. The steps that interrupt nothing come first.
std::vector<AcceptanceStep> acceptance_steps(const agent::AgentConfig& config, const PairView& view);
// Waits until the pair is healthy, and then runs the step.
StepResult run_step(const std::string& name, const StepContext& context);

// A call of hapair-reserve for the pool's disks. Empty if it has no reservation.
std::vector<std::string> reserve_command(const agent::AgentConfig& config, const std::string& pool, const char* action);

}  // namespace hapair::drills
