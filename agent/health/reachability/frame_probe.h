// Finds a link that passes small packets, such as heartbeats, but drops those of its full MTU. It sends ICMP echo
// requests that must not be fragmented.
#pragma once

#include <optional>
#include <stop_token>
#include <string>

namespace hapair::agent {

struct FrameLoss {
  int mtu = 0;
  int largest = 0;  // the largest IP packet that was answered, in bytes

  bool operator==(const FrameLoss&) const = default;
};

// Empty if full-size packets pass. Also empty if nothing is known: without root, or if small packets are lost too.
// Takes a few seconds if packets are lost.
std::optional<FrameLoss> probe_frames(const std::string& own_address, const std::string& partner_address,
                                      const std::stop_token& stop = {});

// Completes "rail NAME ...".
std::string frame_loss_text(const FrameLoss& loss);
std::string frame_loss_remedy(const FrameLoss& loss);

}  // namespace hapair::agent
