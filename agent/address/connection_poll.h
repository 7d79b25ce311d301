// Lists the connections to those service addresses that are on this node, in its own thread.
#pragma once

#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <thread>

#include "agent/address/connection.h"
#include "agent/os/event_source.h"
#include "ccm/base/fd.h"

namespace hapair::agent {

// The key is the network namespace's name, which is empty for the node's own namespace.
using ServiceAddresses = std::map<std::string, std::set<IpAddress>>;

class ConnectionPoll {
 public:
  // Called from the loop after each poll: every second, or less often if that would take more than 1 % of a core.
  using Polled = std::function<void(ConnectionLists)>;

  ConnectionPoll(sd_event* loop, ServiceAddresses addresses, Polled polled);
  ConnectionPoll(const ConnectionPoll&) = delete;
  ConnectionPoll& operator=(const ConnectionPoll&) = delete;
  ~ConnectionPoll();

 private:
  void work();
  void take_updates();

  const ServiceAddresses addresses_;
  Polled polled_;
  Fd news_;  // eventfd, from the thread to the loop
  EventSource source_;
  std::mutex mutex_;  // guards what follows
  std::condition_variable stop_asked_;
  ConnectionLists latest_;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace hapair::agent
