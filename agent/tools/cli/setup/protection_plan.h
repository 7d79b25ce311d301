// Chooses the strongest protection that the hardware offers for a planned pair. It changes no disk.
#pragma once

#include <array>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/tools/cli/setup/node_survey.h"
#include "agent/tools/cli/setup/pair_plan.h"

namespace hapair::cli {

// The values of --without.
inline constexpr auto kProtections = std::to_array<std::string_view>(
    {"reservations", "leases", "client-heartbeats", "power-on", "suspend-safety", "fencing"});

struct ProtectionProbes {
  // Returns why the disks of a ResourceConfig::storage item cannot be reserved; empty if they can.
  std::function<std::string(const std::string& storage)> reservations;
  std::function<std::vector<std::string>(const std::string& host)> addresses_of;
};
ProtectionProbes system_probes();

// Reserves the pools whose disks support it, and adds a sentence for each pool to `choices`.
void plan_reservations(const ProtectionProbes& probes, PairPlan& plan, std::vector<std::string>& choices);

// Returns a sentence for each choice.
std::vector<std::string> plan_protection(const NodeSurvey& survey, const ProtectionProbes& probes,
                                         const std::vector<std::string>& declined, PairPlan& plan);

}  // namespace hapair::cli
