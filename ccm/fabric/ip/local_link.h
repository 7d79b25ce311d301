// Checks the carrier of a rail's local interface.
#pragma once

#include <string>

#include "ccm/base/fd.h"
#include "ccm/fabric/ip/endpoint.h"

namespace hapair::ccm {

class LocalLink {
 public:
  explicit LocalLink(const Endpoint& local);
  // False if no interface has the address, or that interface is down or has no carrier. Caches the interface name.
  [[nodiscard]] bool up();

 private:
  void look_for_interface();

  Endpoint local_;
  Fd probe_;
  std::string interface_;
};

}  // namespace hapair::ccm
