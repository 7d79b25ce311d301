#include "ccm/base/check.h"

#include <cstdio>
#include <cstdlib>

namespace hapair {

void check_failed(const char* condition, const char* why, const char* file, int line) {
  std::fprintf(stderr, "%s:%d: internal error: %s (%s); aborting so that the partner detects the failure\n", file, line,
               why, condition);
  std::abort();
}

}  // namespace hapair
