#include "agent/tools/dashboard/local_user.h"

#include <arpa/inet.h>
#include <fmt/core.h>
#include <grp.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <sstream>
#include <vector>

#include "ccm/base/fd.h"

namespace hapair::dashboard {
namespace {

constexpr std::size_t kEntryBytes = std::size_t{1} << 20U;  // a group's entry lists its members

// As the kernel's tables print it. An IPv4 address has one form for each table.
std::vector<std::string> table_forms(const std::string& address, int port) {
  std::array<std::uint32_t, 4> words{};
  const std::string mapped = address.contains(':') ? address : "::ffff:" + address;
  if (::inet_pton(AF_INET6, mapped.c_str(), words.data()) != 1) return {};
  std::vector forms{fmt::format("{:08X}{:08X}{:08X}{:08X}:{:04X}", words[0], words[1], words[2], words[3], port)};
  if (mapped.starts_with("::ffff:")) forms.push_back(fmt::format("{:08X}:{:04X}", words[3], port));
  return forms;
}

bool is_operator(const passwd& user) {
  std::vector<char> buffer(kEntryBytes);
  group entry{};
  group* found = nullptr;
  if (::getgrnam_r("hapair", &entry, buffer.data(), buffer.size(), &found) != 0 || found == nullptr) return false;
  std::vector<gid_t> groups(NGROUPS_MAX);
  int count = NGROUPS_MAX;
  if (::getgrouplist(user.pw_name, user.pw_gid, groups.data(), &count) < 0) return false;
  groups.resize(static_cast<std::size_t>(count));
  return std::ranges::count(groups, entry.gr_gid) > 0;
}

LocalUser user_of(uid_t uid) {
  const bool trusted = uid == 0 || uid == ::geteuid();
  std::vector<char> buffer(kEntryBytes);
  passwd entry{};
  passwd* found = nullptr;
  if (::getpwuid_r(uid, &entry, buffer.data(), buffer.size(), &found) != 0 || found == nullptr)
    return {"uid " + std::to_string(uid), trusted};
  return {entry.pw_name, trusted || is_operator(entry)};
}

}  // namespace

// Any account can bind a port that root uses on another loopback address, so the addresses must match too. A socket
// that is closing has lost its owner, and shows UID 0.
std::optional<unsigned> owner_in(std::string_view table, const TcpEnds& ends) {
  const std::vector<std::string> clients = table_forms(ends.client_address, ends.client_port);
  const std::vector<std::string> servers = table_forms(ends.server_address, ends.server_port);
  std::istringstream lines{std::string(table)};
  for (std::string line; std::getline(lines, line);) {
    std::string from;
    std::string to;
    std::string state;
    std::string skipped;
    unsigned user = 0;
    std::istringstream fields(line);
    if (!(fields >> skipped >> from >> to >> state >> skipped >> skipped >> skipped >> user)) continue;
    if (state == "01" && std::ranges::count(clients, from) > 0 && std::ranges::count(servers, to) > 0) return user;
  }
  return std::nullopt;
}

std::optional<LocalUser> local_user(const TcpEnds& ends) {
  for (const char* path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    const auto table = read_file(path, 16U << 20);
    if (const auto user = table ? owner_in(*table, ends) : std::nullopt) return user_of(*user);
  }
  return std::nullopt;
}

}  // namespace hapair::dashboard
