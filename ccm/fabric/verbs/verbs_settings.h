#pragma once

#include <cstdint>
#include <string>

#include "ccm/base/time.h"

namespace hapair::ccm {

struct VerbsSettings {
  std::string address;  // numeric, IPv4 or IPv6, of the RDMA device's interface
  std::string partner_address;
  std::uint16_t service_port = 7480;
  Duration retry_timeout = std::chrono::milliseconds(50);
  // Each transmission waits 4.096 us x 2^exponent. Retries are 1 to 6, because 7 means for ever on some devices.
  std::uint8_t ack_timeout_exponent = 10;
  std::uint8_t retry_count = 3;
  std::uint8_t rail = 0;           // this rail's index on this node; the partner's index may differ
  std::uint8_t traffic_class = 0;  // the IP header's DSCP and ECN byte; 0 keeps the system's default
  bool direct = false;             // for ports in a consumer's process: no listener
};

}  // namespace hapair::ccm
