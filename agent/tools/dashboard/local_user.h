// Finds the local account at the other end of a loopback connection.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace hapair::dashboard {

// Both ends, as the server sees them.
struct TcpEnds {
  std::string client_address;
  int client_port = 0;
  std::string server_address;
  int server_port = 0;
};

struct LocalUser {
  std::string name;      // "anna", or "uid 1000" for an account without a name
  bool may_act = false;  // it is root, this program's account, or a member of the group hapair
};

// The UID of the client's socket. `table` is the content of /proc/net/tcp or tcp6.
std::optional<unsigned> owner_in(std::string_view table, const TcpEnds& ends);
std::optional<LocalUser> local_user(const TcpEnds& ends);

}  // namespace hapair::dashboard
