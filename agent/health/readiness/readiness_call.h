// A disk can block a read forever, so readiness is checked in a child process. This is what goes to it and comes back.
#pragma once

#include <istream>
#include <string>
#include <vector>
#include "agent/base/os/process.h"
#include "agent/types/needs.h"
#include "agent/types/rehearsal.h"

namespace hapair::agent {

// This argument says that the child has an input. Parameters can be long or secret, so they are no arguments.
inline constexpr const char* kInputFollows = "input";

// The resources to rehearse.
std::string rehearsal_input(const PoolConfig& pool);
// `program` is hapaird. `resources` is empty, or from rehearsal_input().
ProcessSpec readiness_call(const std::string& program, const std::vector<Need>& needs,
                           const std::string& resources = "", const OwnerFacts& owners = {});
Rehearsal read_rehearsal(std::istream& input);

struct Readiness {
  std::vector<ReadinessGap> gaps;
  OwnerFacts facts;
  bool rehearsal_passed = false;
};
Readiness readiness_in(const ProcessResult& result);

}  // namespace hapair::agent
