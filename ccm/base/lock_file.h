// A lock that only its owner's account can open, so that no other account can hold it.
#pragma once

#include <expected>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair {

// The lock lasts while the descriptor is open. `busy` is the error if another process still has it after `wait_limit`.
std::expected<Fd, std::string> lock_file(const std::string& path, Duration wait_limit, const std::string& busy);

}  // namespace hapair
