// Tells the engine what keeps clients from reaching each pool on this node: links that are down, and lost ping targets.
#pragma once

#include <systemd/sd-event.h>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/base/os/process.h"
#include "agent/config/agent_config.h"
#include "agent/core/model/engine_events.h"
#include "agent/health/reachability/pinger.h"
#include "agent/types/address/interface_poll.h"
#include "agent/types/address/service_links.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class NetworkWatch {
 public:
  using Notify = std::function<void(const Event&)>;

  // `tell` is called from the loop: once for each pool, after each change, and for an address that has vanished.
  NetworkWatch(sd_event* loop, const Clock& clock, ProcessRunner& runner, const AgentConfig& config, Notify tell);

 private:
  struct Pool {
    ServiceLinks links;
    std::vector<std::string> targets;
    bool serves_blocks = false;
    std::optional<std::string> reported{};
  };

  void report();

  Notify notify_;
  std::vector<Pool> pools_;
  std::map<std::string, Pinger> pingers_;  // by target
  std::optional<std::vector<Interface>> interfaces_;
  InterfacePoll poll_;
};

}  // namespace hapair::agent
