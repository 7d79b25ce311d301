// Replaces the kernel's names of disks in what the operator has typed. A name that has no replacement stays, and the
// rules refuse it.
#pragma once

#include <functional>
#include <string>
#include "agent/types/setup/recipe.h"

namespace hapair::cli {

// `entry` begins with a path, which options may follow.
std::string with_lasting_name(const std::string& entry);

// For the shared disks, which are looked up on this node.
void use_lasting_names(PlannedPool& pool);

// For the local disk of each node. `on_partner` is agent::lasting_path() there.
void use_lasting_replica_names(const std::string& node, const std::string& partner,
                               const std::function<std::string(const std::string&)>& on_partner, PlannedPool& pool);

}  // namespace hapair::cli
