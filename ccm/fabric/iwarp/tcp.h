// The TCP calls that an iWARP connection needs: a listener and a non-blocking connect.
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"
#include "ccm/fabric/ip/endpoint.h"
#include "ccm/fabric/ip/local_link.h"
#include "ccm/wire/names.h"

namespace hapair::ccm::iwarp {

// Listens without blocking. The address need not exist yet, because its interface may come up later.
std::expected<Fd, std::string> listen_at(const Endpoint& local);
struct Newcomer {
  Fd socket;
  bool partner = false;  // it comes from the partner's address
};
std::optional<Newcomer> accept_one(const Fd& listener, const Endpoint& partner);
// Begins to connect from the address of `local`, any port.
std::expected<Fd, FabricError> dial(const Endpoint& local, const Endpoint& remote);
// Disables Nagle's algorithm, and limits how long data may stay unacknowledged.
void tune(const Fd& socket, Duration user_timeout);
// Translates an errno. Returns `fallback` if it says nothing about the path.
FabricError fabric_error(int error, FabricError fallback);

// A rail's two addresses, its local link, and a listener that is registered with `epoll`.
struct Service {
  Endpoint local;
  Endpoint partner;
  LocalLink link;
  Fd epoll;
  Fd listener;
};
// `number` identifies the listener in epoll.
// Without a `number`, there is no listener.
std::expected<Service, std::string> open_service(const std::string& address, const std::string& partner_address,
                                                 std::uint16_t port, std::optional<std::uint64_t> number);

}  // namespace hapair::ccm::iwarp
