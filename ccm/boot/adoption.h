// At the switch to the real root, the service adopts the ccmd that --early started, with its incarnation and
// connections. If that ccmd differs from what the service would start, it is ended instead.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "ccm/config/early_boot_note.h"
#include "ccm/config/pair_config.h"
#include "ccm/wire/names.h"

namespace hapair::ccm {

// The request in run_dir/adoption.json. The adopted process removes the file when it is done.
struct Adoption {
  std::string notify_socket;
  std::int64_t watchdog_us = 0;
  BootPhase phase = BootPhase::unknown;
  pid_t adopter = 0;  // its standard error is the service's journal
};
std::optional<Adoption> read_adoption(const std::string& run_dir);
void remove_adoption(const std::string& run_dir);
// Redirects this process's standard error to the adopter's.
void take_standard_error(pid_t adopter);

enum class Adopted : std::uint8_t {
  yes,       // the early ccmd is now the service's main process
  nobody,    // no early ccmd runs: the service starts its own
  replaced,  // the early ccmd could not be adopted and was terminated
};

// `own` describes what the service itself would run with. Blocks for a few seconds at most, and logs the outcome.
Adopted adopt(const PairConfig& config, const EarlyBootNote& own, BootPhase phase);

}  // namespace hapair::ccm
