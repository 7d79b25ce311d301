// The folder at the top of a pool in which a file server keeps its state. Clients may be able to write to the pool's
// directory, so nothing here follows a symbolic link.
#pragma once

#include <expected>
#include <string>

namespace hapair::files {

// Creates the folder if there is room, and unlocks it. Removes links, pipes and devices from it.
std::expected<void, std::string> open_state_folder(const std::string& directory, const std::string& name);
// While it is locked, not even root on a client can rename the folder or change its entries. Does nothing on a file
// system without the immutable flag.
void lock_state_folder(const std::string& directory, const std::string& name, bool locked);

}  // namespace hapair::files
