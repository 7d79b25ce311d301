// Lists the connections to those service addresses that are on this node.
#pragma once

#include <map>
#include <set>
#include <string>
#include "agent/base/os/background_poll.h"
#include "agent/types/address/connection.h"

namespace hapair::agent {

// The key is the network namespace's name, which is empty for the node's own namespace.
using ServiceAddresses = std::map<std::string, std::set<IpAddress>>;
using ConnectionPoll = BackgroundPoll<ConnectionLists>;

// The pause is one second, or longer if the polls would take more than 1 % of a core.
ConnectionPoll::Round poll_connections(const ServiceAddresses& addresses);

}  // namespace hapair::agent
