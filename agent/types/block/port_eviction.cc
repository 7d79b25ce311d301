#include "agent/types/block/port_eviction.h"

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <memory>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "ccm/base/fd.h"

namespace hapair::block {
namespace {

template <class Value>
Value socket_option(const Fd& socket, int name, int level = SOL_SOCKET) {
  Value value{};
  socklen_t size = sizeof value;
  ::getsockopt(socket.get(), level, name, &value, &size);
  return value;
}

struct Endpoint {
  std::string host;
  std::string port;

  static Endpoint of(const sockaddr* address, socklen_t size) {
    constexpr std::string_view kMapped = "::ffff:";
    std::array<char, NI_MAXHOST> host{};
    std::array<char, NI_MAXSERV> port{};
    ::getnameinfo(address, size, host.data(), host.size(), port.data(), port.size(), NI_NUMERICHOST | NI_NUMERICSERV);
    const std::string text = host.data();
    return {text.substr(text.starts_with(kMapped) ? kMapped.size() : 0), port.data()};
  }
  [[nodiscard]] bool covers(const Endpoint& other) const {
    return port == other.port &&
           (host == other.host || host == "::" || (host == "0.0.0.0" && !other.host.contains(':')));
  }
};

bool is_in_the_way(const Fd& socket, const Fd& own, const Endpoint& wanted) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  auto* const name = reinterpret_cast<sockaddr*>(&address);
  if (socket_option<int>(socket, SO_TYPE) != SOCK_STREAM || ::getsockname(socket.get(), name, &size) != 0) return false;
  if (socket_option<std::uint64_t>(socket, SO_NETNS_COOKIE) != socket_option<std::uint64_t>(own, SO_NETNS_COOKIE))
    return false;
  if (!wanted.host.contains(':') && socket_option<int>(socket, IPV6_V6ONLY, IPPROTO_IPV6) != 0) return false;
  const Endpoint bound = Endpoint::of(name, size);
  return address.ss_family != AF_UNIX && (bound.covers(wanted) || wanted.covers(bound));
}

// The kernel's tables leave out a socket that is only bound, so this asks each socket itself.
bool end_holders(const Fd& own, const Endpoint& wanted) {
  bool any = false;
  for (const std::string& name : names_in("/proc")) {
    const std::filesystem::path folder = "/proc/" + name;
    const Fd process(static_cast<int>(::syscall(SYS_pidfd_open, parse_number<pid_t>(name).value_or(0), 0)));
    const std::string status = process.valid() ? read_file(folder / "status", std::size_t{1} << 20U).value_or("") : "";
    if (status.empty() || status.contains("\nUid:\t0\t")) continue;
    const bool holds = std::ranges::any_of(names_in(folder / "fd"), [&](const std::string& number) {
      std::error_code ignored;
      if (!std::filesystem::read_symlink(folder / "fd" / number, ignored).string().starts_with("socket:")) return false;
      const Fd socket(
          static_cast<int>(::syscall(SYS_pidfd_getfd, process.get(), parse_number<int>(number).value_or(-1), 0)));
      return is_in_the_way(socket, own, wanted);
    });
    any |= holds && ::syscall(SYS_pidfd_send_signal, process.get(), SIGKILL, nullptr, 0) == 0;
  }
  return any;
}

}  // namespace

bool free_port(const std::string& endpoint) {
  constexpr int kTries = 200;
  constexpr useconds_t kPauseUs = 10'000;
  std::string host = endpoint.substr(0, endpoint.rfind(':'));
  std::erase_if(host, [](char letter) { return letter == '[' || letter == ']'; });
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), endpoint.substr(endpoint.rfind(':') + 1).c_str(), &hints, &found) != 0) return false;
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> address(found, ::freeaddrinfo);
  const Fd own(::socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int on = 1;
  ::setsockopt(own.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  ::setsockopt(own.get(), IPPROTO_IP, IP_FREEBIND, &on, sizeof on);
  bool ended = false;
  for (int tries = 0; tries < kTries; ++tries, ::usleep(kPauseUs)) {
    if (::bind(own.get(), address->ai_addr, address->ai_addrlen) == 0) return true;
    if (errno != EADDRINUSE) break;
    ended |= end_holders(own, Endpoint::of(address->ai_addr, address->ai_addrlen));
    if (!ended) break;
  }
  return false;
}

}  // namespace hapair::block
