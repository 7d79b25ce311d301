// Gives most seeds the shipped timings, and some a short silence timeout. Some begin with disturbances and a split of a
// healthy pair, where the right outcome is known.
#include <fmt/core.h>

#include <algorithm>
#include <random>

#include "tests/scenario/schedule.h"

namespace hapair::world {
namespace {

constexpr Duration kResume = milliseconds(100);

void connect(World& world, bool up) {
  world.set_link(up);
  world.set_network(up);
}

Act disturbance(std::optional<NodeIndex> paused, Duration length) {
  const std::string kind = paused ? "short pause" : "short outage";
  return {Act::Sort::fault, kind, fmt::format("{} of {:.0f} ms", kind, ms_of(length)), [=](World& world) {
            if (!world.settled()) return;
            const std::size_t before = world.told().size();
            paused ? world.pause(*paused) : connect(world, false);
            world.advance(length);
            paused ? world.resume(*paused) : connect(world, true);
            world.advance(seconds(3));
            bool giveback = false;  // one may have been due anyway
            for (std::size_t i = before; i < world.told().size(); ++i) {
              const agent::Record& record = world.told()[i].record;
              giveback = giveback || record.text.ends_with("giving it back");
              const bool harm = record.kind == "fence-confirmed" || (record.kind == "resource-stopped" && !giveback) ||
                                record.kind == "claim-decided" || record.kind == "lease-given-up";
              if (harm) world.violation(fmt::format("a {} led to: {}", kind, record.text));
            }
          }};
}

Act split(Duration length, bool someone_fences) {
  return {Act::Sort::fault, "lasting split", "lasting split", [=](World& world) {
            if (!world.settled()) return;
            connect(world, false);
            const auto fenced = [&world] { return !world.powered(0) || !world.powered(1); };
            const RoomOptions& room = world.options().room;
            // A power-off may have to wait for the next turn.
            const bool resolved = world.advance_until(fenced, someone_fences ? seconds(240) : length);
            if (resolved && !room.reboots) world.advance(seconds(2));
            if (someone_fences && !resolved) world.violation("a lasting split was not resolved");
            connect(world, true);
          }};
}

}  // namespace

void add_tolerance(Plan& plan, std::uint64_t seed) {
  std::mt19937_64 random(seed ^ 0x73696c656e6365ULL);
  const auto pick = [&random](int below) { return std::uniform_int_distribution<int>(0, below - 1)(random); };
  const int share = pick(100);
  if (share >= 70) return;
  WorldOptions& options = plan.options;
  agent::EnginePolicy& policy = options.policy;
  policy.silence = milliseconds(300 + pick(700));
  if (share < 55) use_shipped_timings(options);
  options.bmc = true;
  policy.queries_power = (policy.fences || policy.cluster_decides) && pick(4) != 0;
  for (Duration& delay : options.fence_delays) delay = seconds(pick(4) == 0 ? 2 : 0);
  if (options.pacemaker || pick(2) == 0) return;

  Duration limit = policy.silence;
  if (policy.lease_arbiter != agent::LeaseArbiter::none) limit = std::min(limit, policy.lease * 3 / 4);
  const auto within = [&](Duration most) { return (most - kResume) * (1 + pick(100)) / 100; };
  std::vector<Act> acts{{Act::Sort::repair, "boot", "boot a, boot b",
                         [](World& world) {
                           world.boot(0);
                           world.boot(1);
                         },
                         seconds(8)}};
  acts.push_back(disturbance(std::nullopt, within(policy.silence)));
  // The simulated Corosync needs as long for a new ring as these worlds' leases last.
  if (!options.corosync) {
    acts.push_back(disturbance(
        pick(2), within(options.mailbox_disks > 0 ? std::min(limit, options.watchdog_time - seconds(1)) : limit)));
  }
  acts.push_back(split(policy.silence + seconds(6),
                       policy.fences && policy.automatic_takeover && options.mailbox_disks == 0 && !options.corosync));
  plan.acts.insert(plan.acts.begin(), acts.begin(), acts.end());
}

}  // namespace hapair::world
