// The subcommands of `hapair`. Each returns the exit status. Results go to standard output, and errors to standard
// error.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/tools/cli/commands/hold_options.h"
#include "agent/tools/client/contact.h"

namespace hapair::cli {

struct MoveOptions {
  std::vector<std::string> pools;
  bool force = false;
  bool ignore_vetoes = false;
  bool wait = false;
  std::string reason;
};

Exit show_status(const Common& common, bool verbose);
Exit show_fleet(const Common& common);  // also works without a fleet, and says so
Exit take_over(const Common& common, const MoveOptions& options);
Exit give_back(const Common& common, const MoveOptions& options);
// The options for disabling takeover or giveback, or for starting maintenance.
struct InhibitOptions {
  std::string what;
  HoldOptions hold;
};
Exit inhibit(const Common& common, const InhibitOptions& options);
Exit allow(const Common& common, const std::string& what);
Exit confirm_down(const Common& common, const std::string& partner, const MoveOptions& options);
Exit reset_state(const Common& common, bool certain);
Exit set_phase(const Common& common, const std::string& phase);
// Asks ccmd, so it works without hapaird. If hapaird runs, its assessment of the partner is added.
Exit show_rails(const Common& common);
Exit show_version(const Common& common);

}  // namespace hapair::cli
