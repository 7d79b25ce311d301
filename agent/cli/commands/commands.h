// What each sub-command of `hapair` does. Each returns the program's exit status; answers go to standard output,
// complaints to standard error.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/client/contact.h"

namespace hapair::cli {

struct MoveOptions {
  std::vector<std::string> pools;
  bool force = false;
  bool ignore_vetoes = false;
  bool wait = false;
};

Exit show_status(const Common& common);
Exit show_fleet(const Common& common);  // where there is none too: the answer says so
Exit take_over(const Common& common, const MoveOptions& options);
Exit give_back(const Common& common, const MoveOptions& options);
// What an operator forbids and allows again: takeover, giveback or maintenance (which `on` puts in force).
struct InhibitOptions {
  std::string what;
  std::string reason;
  std::string length;  // "30m", "2h"; empty: until it is allowed again
};
Exit inhibit(const Common& common, const InhibitOptions& options);
Exit allow(const Common& common, const std::string& what);
Exit confirm_down(const Common& common, const std::string& partner, const MoveOptions& options);
Exit reset_state(const Common& common, bool certain);
Exit set_phase(const Common& common, const std::string& phase);
// Asks the CCM itself: this works without the agent, which adds how it judges the partner.
Exit show_rails(const Common& common);
Exit show_version(const Common& common);

}  // namespace hapair::cli
