// Tells neighbors and clients that a service address has moved here. A packet that cannot be sent is skipped.
#pragma once

#include <span>

#include "agent/types/address/connection.h"

namespace hapair::agent {

struct LinkLayer {
  int index = 0;
  std::uint16_t type = 0;  // ARPHRD_*
  AddressBytes address;
  AddressBytes broadcast;
};

// A gratuitous ARP request (RFC 5227) or an unsolicited neighbor advertisement (RFC 4861).
void announce(const IpAddress& address, const LinkLayer& link);
// Asks whether another host has the address: an ARP probe or a neighbor solicitation.
void solicit(const IpAddress& address, const LinkLayer& link);
// Sends each client an ACK with a wrong sequence number. The client answers with the right one, and this node, which
// has no such connection, resets it. A connection that is alive only sees a duplicate ACK.
void tickle(const IpAddress& address, const LinkLayer& link, std::span<const Connection> connections);

}  // namespace hapair::agent
