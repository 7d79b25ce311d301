// Sends the DNS queries of a server's namespace through the node.
#pragma once

#include <string>
#include "agent/types/files/server_mounts.h"
#include "agent/types/files/server_namespaces.h"

namespace hapair::files {

// The name of the relay's process.
inline constexpr const char* kRelayName = "hapair-files";

// The namespace's resolv.conf, which keeps the search list of the node's. Pure.
std::string relayed_resolv_conf(const std::string& node_file, const std::string& host_name);

class ServerNames {
 public:
  // Call on the node. The references outlive this.
  ServerNames(const ServerPlaces& places, const ServerNamespaces& namespaces);
  // Call in the namespaces. Repeat it, because replacing the node's resolv.conf removes a mount on it.
  void use_relay(bool runs, Changes& changes) const;
  // Only restores that mount, and keeps the content of the last use_relay().
  static void cover_resolv_conf(Changes& changes);

 private:
  const ServerPlaces& places_;
  const ServerNamespaces& namespaces_;
  std::string resolv_conf_;
};

}  // namespace hapair::files
