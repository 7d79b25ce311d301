// Checks that a mounted file system still works. It writes nothing, so a full or read-only one passes. It can block in
// the kernel, so it runs in a process of its own.
#pragma once

#include <expected>
#include <string>

namespace hapair::agent {

inline constexpr int kIoCheckFailed = 4;  // the exit status of hapaird --check-io

// Only errors of the storage count, not a lack of permissions or features. The error is a sentence.
std::expected<void, std::string> check_io(const std::string& directory);

}  // namespace hapair::agent
