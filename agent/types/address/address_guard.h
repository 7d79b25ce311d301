// Notices another host that uses a service address which is on this node. When that host stops, the address is
// announced again, because clients would otherwise keep sending to it.
#pragma once

#include <optional>
#include <string>
#include <vector>
#include "agent/base/os/background_poll.h"
#include "agent/types/address/claim_listener.h"
#include "agent/types/pool_config.h"

namespace hapair::agent {

struct AddressConflict {
  std::string pool;
  std::string address;
  std::string other_host;  // its hardware address

  bool operator==(const AddressConflict&) const = default;
};
using ConflictPoll = BackgroundPoll<std::vector<AddressConflict>>;

class AddressGuard {
 public:
  explicit AddressGuard(const std::vector<PoolConfig>& pools);

  // "POOL ADDRESS NAMESPACE" for each guarded address.
  [[nodiscard]] std::vector<std::string> addresses() const;
  ConflictPoll::Round poll();

 private:
  struct Guarded {
    std::string pool;
    IpAddress address;
    std::string netns;
    std::optional<ClaimListener> listener{};  // while the address is on this node
    LinkLayer link{};
    int rounds = 0;
    int quiet_rounds = 0;  // since the other host was last heard
    std::string other_host{};
    int announcements_due = 0;
  };

  static void locate(Guarded& guarded, const std::vector<Interface>& interfaces);
  static void watch(Guarded& guarded);

  std::vector<Guarded> addresses_;
};

}  // namespace hapair::agent
