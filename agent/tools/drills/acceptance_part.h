// One node's half of the acceptance: its tests of the partner. They are kept in state_dir/acceptance.json:
//
//   {"format": 1, "site": TEXT, "steps": [{"name", "state", "text", "ended"}]}
//
// A step's state is waiting, running, passed or failed. The site changes with either node's configuration or hardware.
#pragma once

#include <expected>
#include <functional>
#include <string>

#include "agent/tools/drills/setting.h"
#include "agent/tools/render/json.h"

namespace hapair::drills {

// The stored members, with "node", "running", "allow" and "awaits_test". `in_full` adds "hardware", and its digest
// "machine".
cli::Json own_part(const cli::Common& common, const Setting& setting, bool in_full);
std::expected<cli::Json, std::string> partner_part(const Setting& setting, bool in_full);
// Of two full parts, in either order.
std::string site_of(const cli::Json& one, const cli::Json& other);

// Whoever holds this lock runs the node's tests.
std::expected<Fd, std::string> lock_acceptance(const Setting& setting);

struct PartOptions {
  std::string site;
  bool again = false;   // also repeat the steps that have passed
  Duration patience{};  // for the pair to become healthy, before and after each drill
};
// Saves the list of steps, and keeps the results that still hold.
std::expected<void, std::string> plan_part(const cli::Common& common, const Setting& setting,
                                           const PartOptions& options);
// Runs the planned steps that have not passed, up to the first failure. Calls `changed` after it has saved a change.
std::expected<void, std::string> run_part(const cli::Common& common, const Setting& setting, const PartOptions& options,
                                          const std::function<void(const cli::Json& step)>& changed);

}  // namespace hapair::drills
