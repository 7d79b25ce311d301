// A DNS server on the loopback interface of a pool's namespace. It sends each query on from the node's own network, to
// the node's name servers. While those do not answer, it gives the last answer (compare RFC 8767).
#pragma once

#include <expected>
#include <string>

namespace hapair::files {

struct RelayPlaces {
  int node_network;  // descriptors of the node's namespaces
  int node_mounts;
  std::string answers;  // the folder of SavedAnswers
  // A folder in which the file "unanswered" appears when a reverse lookup has failed. The kernel remembers a client
  // that was refused for that reason.
  std::string marks;
};

// Call inside the pool's namespaces. Returns once the relay listens; it then runs in a child process.
std::expected<void, std::string> start_name_relay(const RelayPlaces& places);

}  // namespace hapair::files
