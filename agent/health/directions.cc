#include "agent/health/directions.h"

#include <fmt/core.h>
#include <algorithm>
#include <set>
#include "agent/core/model/service_state.h"
#include "agent/health/finding.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

using control::v1::Health;
using control::v1::HealthDirection;

// A finding about a pool matters only if the taker would have to start that pool.
bool concerns(const control::v1::HealthFinding& finding, const std::string& taker, const Health& health) {
  if (finding.effect().empty() || (!finding.node().empty() && finding.node() != taker)) return false;
  return std::ranges::none_of(health.pools(), [&](const control::v1::PoolSummary& pool) {
    return pool.name() == finding.pool() && pool.node() == taker && pool.state() == ServiceState::serving;
  });
}

HealthDirection direction_of(const std::string& from, const std::string& to, const Health& health) {
  bool all_blocked = false;
  bool endangered = false;
  bool planned = true;
  std::set<std::string> pools;
  for (const auto& finding : health.findings()) {
    if (!concerns(finding, to, health)) continue;
    planned &= finding.planned();
    endangered |= finding.effect() == Effect::endangers;
    if (finding.effect() != Effect::blocks) continue;
    all_blocked |= finding.pool().empty();
    pools.insert(finding.pool());
  }
  HealthDirection direction;
  direction.set_from(from);
  direction.set_to(to);
  direction.set_possible(pools.empty() && !endangered);
  direction.set_known(!pools.empty() || !endangered);
  direction.set_planned(planned && !direction.possible());
  if (!all_blocked) direction.mutable_blocked_pools()->Add(pools.begin(), pools.end());
  return direction;
}

bool is_blocked(const HealthDirection& direction) {
  return direction.known() && !direction.possible() && direction.blocked_pools().empty();
}

std::string failover_sentence(const HealthDirection& one, const HealthDirection& other) {
  if (one.possible() && other.possible()) return "each node can take over from the other";
  if (is_blocked(one) && is_blocked(other)) return "neither node can take over from the other";
  if (!one.known() && !other.known()) return "it is unknown whether either node can take over";
  constexpr int kMostNamed = 3;
  std::string text;
  for (const HealthDirection* each : {&one, &other}) {
    if (each->possible()) continue;
    const int pools = each->blocked_pools_size();
    const std::string what = pools == 0           ? "from " + each->from()
                             : pools > kMostNamed ? fmt::format("{} pools", pools)
                                                  : joined(each->blocked_pools());
    append_item(
        text, fmt::format("{} {} take over {}", each->to(), each->known() ? "cannot" : "may be unable to", what), "; ");
  }
  return text;
}

}  // namespace

void judge_directions(const std::string& node, const std::string& partner, Health& health) {
  *health.add_directions() = direction_of(partner, node, health);
  *health.add_directions() = direction_of(node, partner, health);
  const int first = node < partner ? 0 : 1;
  health.set_failover(failover_sentence(health.directions(first), health.directions(1 - first)));
}

}  // namespace hapair::agent
