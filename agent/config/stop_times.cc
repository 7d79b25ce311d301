#include "agent/config/stop_times.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>

#include "agent/config/fence_type.h"
#include "agent/config/gate_cover.h"
#include "agent/config/limits.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

constexpr std::size_t kNamed = 6;  // the most resources in one message

std::int64_t whole_ms(Duration time) { return time / std::chrono::milliseconds(1); }

// Resources may have to stop one after the other.
Duration stop_of(const PoolConfig& pool) {
  Duration sum{};
  for (const ResourceConfig& resource : pool.resources) sum += resource.stop_timeout;
  return sum;
}

// "fs 60000 + ip 60000 = 120000 ms".
std::string arithmetic_of(const PoolConfig& pool) {
  std::string text;
  if (pool.resources.size() == 1) {
    return fmt::format("{} {} ms", pool.resources.front().name, whole_ms(stop_of(pool)));
  }
  if (pool.resources.size() > kNamed) {
    text = fmt::format("the stop_timeout_ms of its {} resources", pool.resources.size());
  } else {
    for (const ResourceConfig& resource : pool.resources) {
      append_item(text, fmt::format("{} {}", resource.name, whole_ms(resource.stop_timeout)), " + ");
    }
  }
  return fmt::format("{} = {} ms", text, whole_ms(stop_of(pool)));
}

}  // namespace

std::vector<std::string> short_stop_bounds(const AgentConfig& config) {
  std::vector<std::string> sentences;
  const auto slowest = std::ranges::max_element(config.pools, {}, stop_of);
  if (slowest == config.pools.end()) return sentences;
  const auto compare = [&](std::string_view key, Duration bound, const std::string& consequence) {
    if (bound >= stop_of(*slowest)) return;
    sentences.push_back(fmt::format("{} ({}) is shorter than the longest possible stop of {} ({}): {}", key,
                                    whole_ms(bound), slowest->name.view(), arithmetic_of(*slowest), consequence));
  };
  if (lease_wait(config) && !uses_gate(config)) {
    compare("lease.stop_ms", config.lease.stop,
            "if a lease expires and the stop takes longer than lease.stop_ms, the watchdog resets this node. Raise it "
            "to the real stop time, or shorten the resources' timeouts; raising it delays a takeover by lease expiry");
  }
  const ccm::PoisonConfig& poison = config.pair.poison;
  const bool poisons = std::ranges::any_of(config.fencing.devices, is_poison);
  if (poisons) {
    compare("ccm.poison.bound_ms", poison.bound,
            fmt::format("a node that takes longer to obey a poison order {}. Raise it to the real stop time, and raise "
                        "the poison device's timeout_ms to match",
                        poison.reset == ccm::PoisonReset::none ? "reports a failure, and fencing is not confirmed"
                                                               : "resets itself"));
  }
  return sentences;
}

}  // namespace hapair::agent
