#pragma once

#include <sys/prctl.h>

namespace hapair {

// For a process that holds a key or a password. Programs that it executes are not affected.
inline void forbid_core_dumps() { (void)::prctl(PR_SET_DUMPABLE, 0); }

}  // namespace hapair
