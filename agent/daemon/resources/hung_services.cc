#include "agent/daemon/resources/hung_services.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace hapair::agent {
namespace {

// With the monitor's interval, two timeouts and a fence, this stays below the 120 s that open-iscsi waits.
constexpr Duration kStopAfterHang = std::chrono::seconds(25);
// A monitor may wait for something that the kernel does not show, such as a name server.
constexpr Duration kShortestSecondMonitor = std::chrono::seconds(20);

}  // namespace

void HungServices::on_begun(const RunResource& action) {
  const ResourceConfig& resource = config_of(action.resource);
  if (action.action != ResourceAction::monitor || action.timeout <= resource.monitor_timeout ||
      resource.kind != ResourceKind::ocf || resource.provider == "hapair")
    return;
  Watch& watch = watches_[action.resource] = {this, action.resource, clock_.now(), read_node_activity(), nullptr};
  watch.timer = call_at(
      loop_, clock_.now() + resource.monitor_timeout,
      [](sd_event_source*, std::uint64_t, void* context) {
        auto* due = static_cast<Watch*>(context);
        due->owner->look_again(*due);
        return 0;
      },
      &watch);
}

void HungServices::look_again(Watch& watch) {
  const Duration period = config_of(watch.id).monitor_timeout;
  const NodeActivity before = std::exchange(watch.activity, read_node_activity());
  if (may_be_slow(before, watch.activity, period)) return call_again_at(watch.timer, clock_.now() + period);
  hung_.insert(watch.id);
  if (clock_.now() < watch.begun + kShortestSecondMonitor) return call_again_at(watch.timer, clock_.now() + period);
  end_monitor_(watch.id);
}

void HungServices::on_done(ResourceId id, const ActionResult& result) {
  watches_.erase(id);
  if (result.outcome == ActionOutcome::succeeded || result.outcome == ActionOutcome::not_running) hung_.erase(id);
}

Duration HungServices::shorter_stop(ResourceId id) const {
  const ResourceConfig& resource = config_of(id);
  if (resource.timeout_given[std::to_underlying(ResourceAction::stop)]) return {};
  std::set<std::size_t> seen{id.resource};
  for (std::vector<std::size_t> open{id.resource}; !open.empty();) {
    const ResourceId next{id.pool, open.back()};
    open.pop_back();
    if (hung_.contains(next)) return std::min(resource.stop_timeout, kStopAfterHang);
    for (const std::size_t needed : config_of(next).after) {
      if (seen.insert(needed).second) open.push_back(needed);
    }
  }
  return {};
}

}  // namespace hapair::agent
