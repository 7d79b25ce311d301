// One packet of a Unix socket, with descriptors. Neither call blocks or allocates.
#pragma once

#include <sys/types.h>

#include <array>
#include <cstddef>
#include <span>

#include "ccm/base/fd.h"

namespace hapair {

inline constexpr std::size_t kMostDescriptors = 4;

struct ReceivedPacket {
  ssize_t bytes = 0;  // as from recv(2)
  std::array<Fd, kMostDescriptors> fds;
  std::size_t fd_count = 0;
};

bool send_with_descriptors(int socket, std::span<const std::byte> packet, std::span<const int> fds);
// Further descriptors are closed.
ReceivedPacket receive_with_descriptors(int socket, std::span<std::byte> into);

}  // namespace hapair
