// Measures how long a datagram was queued (SO_TIMESTAMPNS), so that a late reader does not inflate its latency.
#pragma once

#include <sys/socket.h>

#include <array>
#include <ctime>

#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::ccm {

// The control buffer for one timestamp. It must outlive the receive call.
struct ReceiveStamp {
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(timespec))> bytes;

  void attach_to(msghdr& header) {
    header.msg_control = bytes.data();
    header.msg_controllen = bytes.size();
  }
};

void stamp_received(const Fd& socket);
// `now` is CLOCK_REALTIME after the receive call. Returns zero without a timestamp. A clock step makes it wrong.
Duration age_of(msghdr& header, const timespec& now);

}  // namespace hapair::ccm
