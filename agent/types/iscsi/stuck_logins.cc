#include "agent/types/iscsi/stuck_logins.h"

#include <arpa/inet.h>
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <fstream>
#include <limits>

#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"

namespace hapair::block {
namespace {

// As the kernel's tables of sockets show it.
std::string table_address_of(const std::string& portal) {
  const bool is_v6 = portal.starts_with('[');
  const std::size_t colon = portal.rfind(':');
  const std::string host = is_v6 ? portal.substr(1, colon - 2) : portal.substr(0, colon);
  std::array<std::uint32_t, 4> words{};
  if (::inet_pton(is_v6 ? AF_INET6 : AF_INET, host.c_str(), words.data()) != 1) return {};
  std::string text;
  for (std::size_t i = 0; i < (is_v6 ? words.size() : 1); ++i) text += fmt::format("{:08X}", words.at(i));
  return fmt::format("{}:{:04X}", text, parse_number<std::uint16_t>(portal.substr(colon + 1)).value_or(0));
}

// Listening sockets come first. Their receive queue counts the connections that were not accepted yet.
bool connections_wait_at(const std::string& portal, const std::string& proc) {
  const std::string wanted = table_address_of(portal);
  std::ifstream table(proc + (portal.starts_with('[') ? "/net/tcp6" : "/net/tcp"));
  std::string unused;
  std::string local;
  std::string state;
  std::string queues;
  while (table.ignore(std::numeric_limits<std::streamsize>::max(), '\n') >> unused >> local >> unused >> state >>
         queues) {
    if (state != "0A") return false;
    if (local == wanted) return !queues.ends_with(":00000000");
  }
  return false;
}

bool login_thread_is_blocked(const std::string& proc) {
  return std::ranges::any_of(paths_matching(proc + "/[0-9]*/stat"),
                             [](const std::string& path) { return value_in(path).contains(" (iscsi_np) D "); });
}

}  // namespace

bool logins_are_stuck(const std::vector<std::string>& portals, const std::string& proc) {
  return std::ranges::any_of(portals, [&](const std::string& portal) { return connections_wait_at(portal, proc); }) &&
         login_thread_is_blocked(proc);
}

}  // namespace hapair::block
