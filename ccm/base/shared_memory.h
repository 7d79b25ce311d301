// Memory that is shared with another process by its descriptor.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "ccm/base/fd.h"

namespace hapair {

// Creates a zeroed, fully allocated memfd and seals its size, so that no access to it can raise SIGBUS.
std::expected<Fd, std::string> sealed_memory(const char* name, std::uint64_t bytes);

}  // namespace hapair
