// Checks a pool's needs on this node. A disk can block a read forever, so the checks run in a child process,
// `hapaird --check-readiness`, which prints a line for each gap.
#pragma once

#include <string>
#include <vector>
#include "agent/base/os/process.h"
#include "agent/types/needs.h"

namespace hapair::agent {

inline constexpr const char* kPrepareCommand = "hapair prepare";

struct ReadinessGap {
  bool blocks = false;  // the pool cannot start; otherwise it may
  std::string text;
  std::string remedy;     // may be empty if there is a command
  std::string command{};  // to run on this node

  bool operator==(const ReadinessGap&) const = default;
};

// `program` is hapaird.
ProcessSpec readiness_call(const std::string& program, const std::vector<Need>& needs);
std::vector<ReadinessGap> gaps_in(const ProcessResult& result);

// The child's side. Returns the exit status.
int print_readiness_gaps(const std::vector<std::string>& needs);

}  // namespace hapair::agent
