// Unix sockets in the file system. Failures set errno.
#pragma once

#include <string>

#include "ccm/base/fd.h"

namespace hapair {

inline constexpr std::size_t kMaxSocketPath = 107;

// `type` may include SOCK_NONBLOCK.
Fd unix_socket(int type);
// A path above kMaxSocketPath fails with ENAMETOOLONG.
[[nodiscard]] bool connect_unix(const Fd& socket, const std::string& path);
[[nodiscard]] bool bind_unix(const Fd& socket, const std::string& path);
// A nonblocking packet socket for this user only. It replaces what is at the path.
std::expected<Fd, std::string> listen_privately(const std::string& path, int backlog);
// True once the peer has closed its end, even if input is left.
bool hung_up(int socket);

}  // namespace hapair
