// Keeps the last known client connections of each `address` resource, from either node, so that its next start can
// prompt those clients to reconnect. A start never waits for the list; without one, clients just reconnect later.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <map>
#include "agent/config/policy_config.h"
#include "agent/types/address/connection_poll.h"

namespace hapair::agent {

class ConnectionMirror {
 public:
  // Called after each poll, with the encoded lists if the partner needs them. Returns true if they were sent.
  using Send = std::function<bool(std::optional<std::string>)>;

  ConnectionMirror(sd_event* loop, Send send) : loop_(loop), send_(std::move(send)) {}

  void configure(const std::vector<PoolConfig>& pools);
  void take_from_partner(std::string_view encoded);
  [[nodiscard]] std::string connections_to(const ResourceConfig& address) const;
  [[nodiscard]] std::size_t count(const ResourceConfig& resource) const;
  // The client hosts of each of the pool's addresses whose connections are known.
  [[nodiscard]] std::vector<const std::set<IpAddress>*> hosts_of(const PoolConfig& pool) const;

 private:
  void on_polled(ConnectionLists lists);
  void remember(const ConnectionLists& lists);

  sd_event* loop_;
  Send send_;
  std::set<IpAddress> addresses_;
  ConnectionLists known_;
  std::map<IpAddress, std::set<IpAddress>> hosts_;  // the clients in known_
  ConnectionLists sent_;
  int polls_since_sent_ = 0;
  std::optional<ConnectionPoll> poll_;
};

}  // namespace hapair::agent
