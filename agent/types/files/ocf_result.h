// How an action of a resource agent ends.
#pragma once

#include <cstdint>
#include <string>

namespace hapair::files {

enum class OcfCode : std::uint8_t {
  success = 0,
  failed = 1,
  unimplemented = 3,
  not_installed = 5,
  misconfigured = 6,
  not_running = 7,
  degraded = 190,
};

struct OcfResult {
  OcfCode code = OcfCode::success;
  std::string reason{};

  [[nodiscard]] bool ok() const { return code == OcfCode::success; }
};

// Success if there is no problem.
inline OcfResult result_of(const std::string& problem, OcfCode otherwise = OcfCode::failed) {
  return {problem.empty() ? OcfCode::success : otherwise, problem};
}

}  // namespace hapair::files
