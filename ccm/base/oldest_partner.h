// The oldest release that this one pairs with, and so the oldest from which a node is upgraded.
#pragma once

#include <string_view>

namespace hapair {

inline constexpr std::string_view kOldestPartner = "0.5.0";

}  // namespace hapair
