// Hears which hosts on an Ethernet link say that they have an address, in ARP packets or neighbor advertisements.
#pragma once

#include <set>
#include "agent/types/address/announce.h"
#include "ccm/base/fd.h"

namespace hapair::agent {

class ClaimListener {
 public:
  ClaimListener(const IpAddress& address, const LinkLayer& link);

  // The hardware addresses that were heard since the last call. Never blocks.
  [[nodiscard]] std::set<AddressBytes> take() const;

 private:
  AddressBytes address_;
  Fd socket_;
};

}  // namespace hapair::agent
