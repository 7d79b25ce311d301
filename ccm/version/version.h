// The version of this build.
#pragma once

#include <string>
#include <string_view>

namespace hapair {

const char* version();   // "0.2.0"
const char* build_id();  // the commit, or "src" and a hash of uncommitted sources
// "0.2.0+562d56d1a2b3". It fits a 24-byte wire field.
std::string full_version();
// "hapaird 0.2.0 (build 562d56d1a2b3)"
std::string version_line(std::string_view program);

}  // namespace hapair
