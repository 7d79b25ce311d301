// "drills": which faults a drill (agent/tools/drills) may inject on this node, and how it reaches the partner. `hapair
// check` validates it, and hapaird ignores it.
#pragma once

#include <array>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "ccm/base/time.h"
#include "ccm/config/document.h"

namespace hapair::agent {

// The faults of agent/tools/drills/catalogue.h, in its order.
inline constexpr std::array<std::string_view, 27> kDrillFaults{
    "agent-kill",   "agent-hang",   "ccmd-kill",  "ccmd-hang",    "planned",    "power-off",     "reset",
    "reboot",       "panic",        "watchdog",   "power-device", "rail-cut",   "rails-cut",     "one-way-cut",
    "links-cut",    "packet-loss",  "delay",      "cpu-load",     "disk-full",  "resource-fail", "storage-stall",
    "mailbox-lost", "mailbox-slow", "clock-jump", "memory-load",  "fence-dead", "both-nodes"};

// A site's own commands to inject a fault and to undo it.
struct DrillProgram {
  std::string fault;
  std::vector<std::string> inject;  // the first word is an absolute path
  std::vector<std::string> undo;
};

struct DrillConfig {
  // A command prefix, such as ssh, that runs a command on the partner. The first word is an absolute path.
  std::vector<std::string> partner_command;
  std::vector<std::string> allow;  // the faults that are allowed on this node
  Duration longest{};              // a fault is always undone after this long
  std::string probe;               // the default service probe; may be empty
  std::vector<DrillProgram> programs;
};

// The default of `partner_command`. Its first word is a name in PATH.
std::vector<std::string> ssh_command(const std::string& partner);

// Problems are added to `root`.
DrillConfig read_drills(ccm::ConfigObject& root);
// Reads only the "drills" section of the file.
std::expected<DrillConfig, ccm::ConfigProblems> load_drill_config(const std::string& file);
std::expected<DrillConfig, ccm::ConfigProblems> read_drill_config(ccm::Document document);

}  // namespace hapair::agent
