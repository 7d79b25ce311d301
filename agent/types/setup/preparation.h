// The modules and settings that the configured storage stacks need, and that this node does not have yet.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/types/pool_config.h"

namespace hapair::cli {

// A step either runs a command or writes a file.
struct PreparationStep {
  std::string what;
  std::vector<std::string> command{};  // its program is a name in PATH
  std::string file{};
  std::string content{};
  std::string remedy{};  // shown if the step fails
  bool urgent = false;   // without it, the pool cannot start, or could be used by both nodes
  unsigned mode = 0644;  // of the file; an existing one keeps a stricter mode
};
using Steps = std::vector<PreparationStep>;

inline constexpr std::string_view kWrittenByPrepare = "# Written by hapair prepare.\n";

// The packages of the programs that the pools need and this node lacks.
std::set<std::string> missing_packages(const agent::PoolList& pools);
Steps module_steps(const agent::PoolList& pools);
// Adds a step, unless the file has this content already. Returns whether it did.
bool plan_file(const std::string& what, const std::string& file, const std::string& content, Steps& steps);
std::string settings_in(const std::string& file);
// Its output without blanks. Empty if the program is missing or fails.
std::optional<std::string> answer_of(std::vector<std::string> command);
// The values of `parameter` in the resources that match.
std::set<std::string> values_in(const agent::PoolList& pools, std::string_view parameter,
                                const std::function<bool(const agent::ResourceConfig&)>& matches);

// The error includes the step and its remedy.
std::expected<void, std::string> carry_out(const PreparationStep& step);

}  // namespace hapair::cli
