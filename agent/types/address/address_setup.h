// The service addresses in a recipe.
#pragma once

#include <set>
#include <string>
#include "agent/types/setup/recipe.h"
#include "ccm/config/pair_config.h"

namespace hapair::cli {

// Later addresses start after `after`, and so do not depend on each other. One can then fail alone.
void add_address(Recipe& recipe, std::size_t index, const std::string& after, const std::string& netns = "",
                 bool creates_netns = false);
void add_addresses(Recipe& recipe, const std::string& after = "", const std::string& netns = "",
                   bool creates_netns = false);
// A node's addresses on its rails and networks, normalized.
std::set<std::string> addresses_on_links(const ccm::PairConfig& pair, bool of_partner);

}  // namespace hapair::cli
