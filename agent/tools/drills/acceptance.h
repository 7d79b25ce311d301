// `hapair drill run acceptance`: each node in turn tests what the pair relies on in its partner. The second half
// switches the first node off, so it runs on the other one, detached from any terminal.
#pragma once

#include <string>
#include <string_view>

#include "agent/tools/drills/drill_run.h"

namespace hapair::drills {

inline constexpr std::string_view kAcceptance = "acceptance";

cli::Exit accept(const cli::Common& common, const RunOptions& options);
cli::Exit report_acceptance(const cli::Common& common, bool json);

// What the partner's `accept` asks of this node.
struct PartRequest {
  std::string action;  // describe, progress, plan, start or writes
  std::string site;
  std::string pool;
  bool again = false;
  int patience_s = 600;
};
cli::Exit serve_part(const cli::Common& common, const PartRequest& request);

}  // namespace hapair::drills
