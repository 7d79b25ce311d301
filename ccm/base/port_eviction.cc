#include "ccm/base/port_eviction.h"

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <vector>

namespace hapair {
namespace {

template <class Value>
Value socket_option(const Fd& socket, int name, int level = SOL_SOCKET) {
  Value value{};
  socklen_t size = sizeof value;
  ::getsockopt(socket.get(), level, name, &value, &size);
  return value;
}

// The entries of a folder whose names are numbers.
std::vector<int> numbers_in(const std::filesystem::path& folder) {
  std::vector<int> numbers;
  std::error_code error;
  for (std::filesystem::directory_iterator each(folder, error), end; !error && each != end; each.increment(error)) {
    const std::string name = each->path().filename();
    if (name.find_first_not_of("0123456789") == std::string::npos) numbers.push_back(std::atoi(name.c_str()));
  }
  return numbers;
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
  if (socket_option<int>(socket, SO_TYPE) != socket_option<int>(own, SO_TYPE)) return false;
  if (::getsockname(socket.get(), name, &size) != 0) return false;
  if (socket_option<std::uint64_t>(socket, SO_NETNS_COOKIE) != socket_option<std::uint64_t>(own, SO_NETNS_COOKIE))
    return false;
  if (!wanted.host.contains(':') && socket_option<int>(socket, IPV6_V6ONLY, IPPROTO_IPV6) != 0) return false;
  const Endpoint bound = Endpoint::of(name, size);
  return address.ss_family != AF_UNIX && (bound.covers(wanted) || wanted.covers(bound));
}

// The kernel's tables leave out a socket that is only bound, so this asks each socket itself.
bool end_holders(const Fd& own, const Endpoint& wanted) {
  bool any = false;
  for (const pid_t pid : numbers_in("/proc")) {
    const std::filesystem::path folder = "/proc/" + std::to_string(pid);
    const Fd process(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
    const std::string status = process.valid() ? read_file(folder / "status", std::size_t{1} << 20U).value_or("") : "";
    if (status.empty() || status.contains("\nUid:\t0\t")) continue;
    const bool holds = std::ranges::any_of(numbers_in(folder / "fd"), [&](int number) {
      std::error_code ignored;
      const std::string link = std::filesystem::read_symlink(folder / "fd" / std::to_string(number), ignored);
      if (!link.starts_with("socket:")) return false;
      const Fd socket(static_cast<int>(::syscall(SYS_pidfd_getfd, process.get(), number, 0)));
      return is_in_the_way(socket, own, wanted);
    });
    any |= holds && ::syscall(SYS_pidfd_send_signal, process.get(), SIGKILL, nullptr, 0) == 0;
  }
  return any;
}

}  // namespace

bool bind_by_force(const Fd& socket, const sockaddr* address, socklen_t size) {
  constexpr int kTries = 200;
  constexpr useconds_t kPauseUs = 10'000;
  bool ended = false;
  for (int tries = 0; tries < kTries; ++tries, ::usleep(kPauseUs)) {
    if (::bind(socket.get(), address, size) == 0) return true;
    if (errno != EADDRINUSE) return false;
    ended |= ::geteuid() == 0 && end_holders(socket, Endpoint::of(address, size));
    if (!ended) break;
  }
  errno = EADDRINUSE;
  return false;
}

bool free_port(const std::string& endpoint) {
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
  return bind_by_force(own, address->ai_addr, address->ai_addrlen);
}

}  // namespace hapair
