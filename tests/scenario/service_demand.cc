#include "tests/scenario/service_demand.h"

#include <fmt/core.h>

#include <optional>
#include <string>

namespace hapair::world {
namespace {

// Covers the slowest monitor, its restarts, and the pauses of retries and fencing.
constexpr Duration kServiceBound = seconds(300);
// Recovery takes several steps, so only a whole second counts.
constexpr int kGoodLooks = 5;

struct Finding {
  std::string neglect;
  std::vector<Excuse> excuses;
};

Finding examine(const World& world) {
  Finding finding;
  for (agent::PoolIndex pool = 0; pool < world.pools(); ++pool) {
    std::optional<Excuse> excuse;
    for (NodeIndex n = 0; n < World::kNodes; ++n) {
      if (world.has_any(n, pool) && world.could_stop(n, pool))
        finding.neglect = fmt::format("{} could stop {}", world.name(n), world.plan(pool).name.view());
      const std::optional<Situation> situation = world.in_service(pool) ? std::nullopt : world.situation(n, pool);
      if (!situation) continue;
      excuse = excuse_for(*situation);
      if (!excuse)
        finding.neglect = fmt::format("{} could safely serve {}", world.name(n), world.plan(pool).name.view());
    }
    if (excuse) finding.excuses.push_back(*excuse);
  }
  return finding;
}

}  // namespace

std::vector<Excuse> demand_service(World& world, Duration patience) {
  const Instant began = world.now();
  int good_looks = 0;
  std::string last;
  while (world.violations().empty()) {
    Finding finding = examine(world);
    good_looks = finding.neglect.empty() ? good_looks + 1 : 0;
    if (good_looks >= kGoodLooks && (finding.excuses.empty() || world.now() - began >= patience))
      return finding.excuses;
    if (!finding.neglect.empty()) last = finding.neglect;
    if (world.now() - began >= kServiceBound) {
      world.violation(fmt::format("nothing was done for {:.0f} s although {}\n{}", ms_of(kServiceBound) / 1000, last,
                                  world.describe()));
    }
    world.advance_until([&world] { return !world.violations().empty(); }, milliseconds(250));
  }
  return {};
}

}  // namespace hapair::world
