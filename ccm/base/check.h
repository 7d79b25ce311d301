// HAPAIR_CHECK guards conditions that only a bug in this program can break. Never use it on input from the partner, a
// disk or the operator: refuse, count and report that.
#pragma once

namespace hapair {

[[noreturn]] void check_failed(const char* condition, const char* why, const char* file, int line);

}  // namespace hapair

#define HAPAIR_CHECK(condition, why) \
  (static_cast<bool>(condition) ? static_cast<void>(0) : ::hapair::check_failed(#condition, why, __FILE__, __LINE__))
