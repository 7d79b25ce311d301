#include "agent/tools/dashboard/local_user.h"

#include <pwd.h>

#include <algorithm>
#include <array>
#include <cstdio>

#include "ccm/base/fd.h"

namespace hapair::dashboard {

std::optional<unsigned> owner_in(std::string_view table, int port, int to_port) {
  while (!table.empty()) {
    const std::size_t end = std::min(table.find('\n'), table.size());
    const std::string line(table.substr(0, end));
    table.remove_prefix(std::min(end + 1, table.size()));
    unsigned from = 0;
    unsigned to = 0;
    unsigned state = 0;
    unsigned user = 0;
    constexpr unsigned kEstablished = 1;
    const int fields = std::sscanf(line.c_str(), " %*d: %*[0-9A-Fa-f]:%x %*[0-9A-Fa-f]:%x %x %*x:%*x %*x:%*x %*x %u",
                                   &from, &to, &state, &user);
    if (fields != 4 || state != kEstablished) continue;
    if (from == static_cast<unsigned>(port) && to == static_cast<unsigned>(to_port)) return user;
  }
  return std::nullopt;
}

std::string local_user(int port, int to_port) {
  for (const char* path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    const auto table = read_file(path, 16U << 20);
    const auto user = table ? owner_in(*table, port, to_port) : std::nullopt;
    if (!user) continue;
    std::array<char, 4096> buffer{};
    passwd entry{};
    passwd* found = nullptr;
    if (::getpwuid_r(*user, &entry, buffer.data(), buffer.size(), &found) == 0 && found != nullptr)
      return entry.pw_name;
    return "uid " + std::to_string(*user);
  }
  return {};
}

}  // namespace hapair::dashboard
