// Finds a portal whose login thread is blocked in the kernel. LIO then still shows the target as enabled.
#pragma once

#include <string>
#include <vector>

namespace hapair::block {

// Whether connections wait at one of these portals, such as "192.0.2.10:3260", while a login thread is blocked. Either
// alone is no sign: a slow client makes others wait, and the thread may belong to another pool.
bool logins_are_stuck(const std::vector<std::string>& portals, const std::string& proc = "/proc");

}  // namespace hapair::block
