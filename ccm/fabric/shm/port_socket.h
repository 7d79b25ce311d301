// The Unix socket that connects the two ends of a port: SOCK_SEQPACKET at a path, which works across network
// namespaces. It carries the request and answer of ccm/wire/connect_data.h and the shared memory's descriptors, and
// afterwards only notifications. It hangs up when the peer process dies.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <span>
#include <string>

#include "ccm/base/fd.h"
#include "ccm/wire/names.h"

namespace hapair::ccm {

// A packet of one byte.
enum class PortWord : std::uint8_t {
  bell = 1,      // the ring has a new message, or one was taken
  no_right = 2,  // to the exposing side: a forbidden operation was refused
  refused = 3,   // the request's token is unknown
};

struct PortPacket {
  enum class Kind : std::uint8_t { nothing, bytes, ended };
  Kind kind = Kind::nothing;
  std::array<std::byte, 64> data{};
  std::size_t size = 0;      // exceeds data.size() if the packet was truncated
  std::array<Fd, 2> memory;  // descriptors that came with it, in their order
  [[nodiscard]] bool is(PortWord word) const { return size == 1 && data[0] == static_cast<std::byte>(word); }
  [[nodiscard]] std::span<const std::byte> bytes() const { return std::span(data).first(std::min(size, data.size())); }
};

// Accessible only to this user. Replaces a leftover socket.
std::expected<Fd, std::string> listen_at(const std::string& path);
// Fails with not_listening if there is no listener. FabricError::none means that the backlog is full: try again.
std::expected<Fd, FabricError> dial(const std::string& path);
// Returns an invalid descriptor if no connection is pending.
Fd accept_from(const Fd& listener);
// The process at the other end runs as this user, or as root.
bool is_own_user(const Fd& socket);

// Never blocks. Returns false if the socket is full or closed.
bool send_packet(const Fd& socket, std::span<const std::byte> bytes, std::span<const int> memory = {});
bool send_port_packet(const Fd& socket, PortWord word);
PortPacket receive_packet(const Fd& socket);

}  // namespace hapair::ccm
