// What an RDMA device can do, as far as hapair depends on it.
#pragma once

#include <rdma/rdma_cma.h>

#include <cstdint>
#include <expected>
#include <string>

namespace hapair::ccm::verbs {

struct Capabilities {
  std::uint8_t reads = 1;  // outstanding on one queue pair, in each direction
  bool windows_advertised = false;
  bool windows = false;  // a memory window of type 2 could be allocated
  bool iwarp = false;
  bool infiniband_link = false;
};

// Queries the device that `bound` is bound to. The error names the call that failed.
std::expected<Capabilities, std::string> capabilities_of(const rdma_cm_id& bound);

}  // namespace hapair::ccm::verbs
