// The result of `hapair health`. The numbers are its exit codes.
#pragma once

#include <cstdint>
#include <string_view>

namespace hapair::agent {

enum class HealthLevel : std::uint8_t { ok, warning, critical };

constexpr std::string_view text_of(HealthLevel level) {
  return level == HealthLevel::ok ? "ok" : level == HealthLevel::warning ? "warning" : "critical";
}

}  // namespace hapair::agent
