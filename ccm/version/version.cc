#include "ccm/version/version.h"

#include "build_id.h"

namespace hapair {

const char* version() { return HAPAIR_VERSION; }

// Volatile, so that the ID stays one string that strings(1) can find in the program.
const char* build_id() {
  static const char* const volatile kId = HAPAIR_BUILD_ID;
  return kId;
}

std::string full_version() { return std::string(version()) + "+" + build_id(); }

std::string version_line(std::string_view program) {
  return std::string(program) + " " + version() + " (build " + build_id() + ")";
}

}  // namespace hapair
