// Marks the refusals of a reload that end by themselves.
#pragma once

#include <string_view>

namespace hapair::agent::msg {

// `hapair` retries if it finds this in a refusal. Older daemons send the same words, so they must not change.
inline constexpr std::string_view kReloadAgain = "; reload again when ";

}  // namespace hapair::agent::msg
