#include "agent/health/reachability/network_watch.h"

#include <utility>

#include "agent/base/os/printable.h"
#include "agent/types/resource_type.h"
#include "ccm/base/join.h"

namespace hapair::agent {

NetworkWatch::NetworkWatch(sd_event* loop, const Clock& clock, ProcessRunner& runner, const AgentConfig& config,
                           Notify tell)
    : notify_(std::move(tell)), poll_(loop, [this](std::vector<Interface> interfaces) {
        interfaces_ = std::move(interfaces);
        report();
      }) {
  for (const PoolConfig& pool : config.pools) {
    pools_.push_back({ServiceLinks(pool), pool.ping_targets, service_of(pool).serves_blocks});
    for (const std::string& target : pool.ping_targets)
      pingers_.try_emplace(target, loop, clock, runner, config.places.ping_program, target, [this] { report(); });
  }
}

void NetworkWatch::report() {
  if (!interfaces_) return;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    for (std::string& resource : pools_[i].links.vanished(*interfaces_))
      notify_(ResourceSuspect{i, std::move(resource)});
    ClientNetworkSeen seen{.pool = i, .faults = {}};
    const auto add = [&seen](const std::string& problem) { append_item(seen.detail, problem); };
    for (const std::string& interface : pools_[i].links.down(*interfaces_)) {
      if (seen.faults.links_down < UINT8_MAX) ++seen.faults.links_down;
      add(printable_line(interface) + " has no link");
    }
    for (const std::string& target : pools_[i].targets) {
      if (!pingers_.at(target).lost()) continue;
      ++seen.faults.targets_lost;
      add(target + " does not answer ping");
    }
    const std::size_t targets = pools_[i].targets.size();
    seen.cut_off = pools_[i].links.all_down() || (targets > 0 && seen.faults.targets_lost == targets);
    seen.multipath = pools_[i].serves_blocks && pools_[i].links.size() > 1;
    if (std::exchange(pools_[i].reported, seen.detail) != seen.detail) notify_(seen);
  }
}

}  // namespace hapair::agent
