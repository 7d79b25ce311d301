// Gives the seeds with shipped timings a server room: several devices, slow BMCs and firmware. Some begin with a story
// whose right outcome is known.
#include <fmt/core.h>

#include <random>

#include "tests/scenario/schedule.h"

namespace hapair::world {
namespace {

using agent::OperatorCommand;
using agent::ResourceAction;
using Story = void (*)(World&, NodeIndex, int percent);

// Two cycles of the longest turns, and a slow BMC.
constexpr Duration kTurns = seconds(240);

void split(World& world) {
  world.set_link(false);
  world.set_network(false);
}

void demand(World& world, Duration within, const char* what, const std::function<bool()>& done) {
  if (!world.advance_until([&] { return done() || !world.violations().empty(); }, within))
    world.violation(fmt::format("{} within {:.0f} s\n{}", what, ms_of(within) / 1000, world.describe()));
}

void demand_all_on(World& world, NodeIndex node, Duration within) {
  demand(world, within, "the healthy node does not serve both pools",
         [&] { return world.has_all(node, 0) && world.has_all(node, 1); });
}

void demand_one_survivor(World& world) {
  demand(world, kTurns, "the split is not resolved", [&] { return world.power_losses(0) + world.power_losses(1) > 0; });
  world.advance(world.options().room.power_drop + seconds(1));
}

void expect_one_on(World& world, const char* cause) {
  if (!world.powered(0) && !world.powered(1)) world.violation(fmt::format("{} has cost both nodes their power", cause));
}

void plain_split(World& world, NodeIndex /*node*/, int /*percent*/) {
  split(world);
  demand_one_survivor(world);
}

void maintenance_ends_in_split(World& world, NodeIndex node, int percent) {
  world.command(node, {.kind = OperatorCommand::Kind::inhibit,
                       .by = "root",
                       .what = agent::Inhibited::maintenance,
                       .length = seconds(percent < 60 ? 60 : 20 + percent)});
  world.advance(milliseconds(200 + 150 * percent));
  split(world);
  world.advance(seconds(40));
  demand_one_survivor(world);
}

void devices_return_in_split(World& world, NodeIndex node, int percent) {
  for (const NodeIndex each : {node, 1 - node}) world.set_fence(each, {FenceBehaviour::failed});
  split(world);
  world.advance(milliseconds(700 * percent));
  for (const NodeIndex each : {node, 1 - node}) world.set_fence(each, {FenceBehaviour::confirmed});
  demand_one_survivor(world);
}

void daemon_restarts_in_split(World& world, NodeIndex node, int percent) {
  for (const NodeIndex each : {node, 1 - node}) world.set_fence(each, {FenceBehaviour::failed});
  split(world);
  world.advance(milliseconds(2000 + 500 * percent));
  const bool ccm = percent % 2 == 0;
  ccm ? world.kill_ccm(node) : world.kill_agent(node);
  world.advance(milliseconds(200));
  ccm ? world.start_ccm(node) : world.start_agent(node);
  for (const NodeIndex each : {node, 1 - node}) world.set_fence(each, {FenceBehaviour::confirmed});
  demand_one_survivor(world);
  expect_one_on(world, "a restart");
}

void operator_takes_over_in_split(World& world, NodeIndex node, int percent) {
  for (const NodeIndex each : {node, 1 - node}) world.set_fence(each, {FenceBehaviour::failed});
  split(world);
  world.advance(milliseconds(700 * percent));
  for (const NodeIndex each : {node, 1 - node}) world.set_fence(each, {FenceBehaviour::confirmed});
  for (const NodeIndex each : {node, 1 - node})
    world.command(each, {.kind = OperatorCommand::Kind::takeover, .by = "root"});
  demand_one_survivor(world);
  expect_one_on(world, "a manual takeover");
}

void second_split_after_a_restart(World& world, NodeIndex node, int percent) {
  world.set_fence(node, {FenceBehaviour::failed});
  split(world);
  world.advance(milliseconds(5000 + 350 * percent));
  if (!world.powered(node)) return;
  world.set_link(true);
  world.set_network(true);
  world.advance(seconds(1));
  world.kill_agent(node);
  world.start_agent(node);
  world.set_fence(node, {FenceBehaviour::confirmed});
  world.advance(seconds(1));
  split(world);
  demand_one_survivor(world);
  expect_one_on(world, "a second split");
}

void split_after_a_pause(World& world, NodeIndex node, int percent) {
  world.pause(node);
  world.advance(milliseconds(4500 + 30 * percent));
  if (!world.powered(node)) return;
  world.resume(node);
  world.advance(seconds(2));
  split(world);
  demand_one_survivor(world);
  expect_one_on(world, "a split after a pause");
}

void split_without_clients(World& world, NodeIndex node, int percent) {
  world.set_carrier(node, false);
  world.advance(milliseconds(100 * percent));
  split(world);
  world.advance(seconds(60));
  if (!world.powered(1 - node)) world.violation("the only node that clients can reach is off");
}

void deaf(World& world, NodeIndex node, int percent) {
  world.set_deaf(node, true);
  world.room().set_reachable(node, percent < 50);
  demand_one_survivor(world);
}

void mains_lost(World& world, NodeIndex node, int /*percent*/) {
  world.lose_mains(node);
  world.advance(seconds(30));
}

void hang_with_one_outlet_off(World& world, NodeIndex node, int /*percent*/) {
  world.room().switch_off_first_outlet(node);
  world.advance(seconds(3));
  world.pause(node);
  demand_all_on(world, 1 - node, kTurns);
}

void break_pool(World& world, NodeIndex node, bool stop_too) {
  world.set_action_fails(node, {0, 2}, ResourceAction::start, true);
  world.set_action_fails(node, {0, 2}, ResourceAction::stop, stop_too);
  world.break_resource(node, {0, 2});
}

void failed_stop(World& world, NodeIndex /*node*/, int /*percent*/) {
  break_pool(world, 0, true);
  demand_all_on(world, 1, kTurns);
}

void reboot_beside_an_unserved_pool(World& world, NodeIndex node, int percent) {
  for (const NodeIndex each : {node, 1 - node}) break_pool(world, each, false);
  world.advance(seconds(80 + percent / 4));
  const std::size_t before = world.told().size();
  const std::uint64_t boots = world.boots(node);
  world.shut_down(node, true);
  demand(world, kTurns, "the reboot does not end", [&] { return world.boots(node) > boots; });
  for (std::size_t i = before; i < world.told().size(); ++i) {
    if (world.told()[i].record.kind == "fence-started") world.violation("a node that announced its reboot is fenced");
  }
}

void hanging_shutdown(World& world, NodeIndex /*node*/, int /*percent*/) {
  world.set_action_fails(0, {0, 1}, ResourceAction::stop, true);
  world.hang_in_shutdown(0);
  demand_all_on(world, 1, seconds(120));
}

void reset_loop(World& world, NodeIndex /*node*/, int /*percent*/) {
  constexpr Duration kLength = seconds(400);
  const auto bounds = std::make_shared<LoopBounds>(LoopBounds{.restarts = 1, .moves = 4});
  world.add_checker(loop_checker(bounds));
  for (const NodeIndex each : {0UL, 1UL}) break_pool(world, each, true);
  for (const Instant end = world.now() + kLength; world.now() < end && world.violations().empty();) {
    world.advance(seconds(10));
    for (const NodeIndex each : {0UL, 1UL}) world.boot(each);
  }
}

// The node hangs whenever it gets load.
void hang_loop(World& world, NodeIndex node, int /*percent*/) {
  const auto bounds = std::make_shared<LoopBounds>(LoopBounds{.restarts = 3, .moves = 5});
  world.add_checker(loop_checker(bounds));
  const auto loaded = [&] { return world.has_all(node, node) || !world.violations().empty(); };
  while (world.advance_until(loaded, seconds(150)) && world.violations().empty()) {
    world.advance(seconds(1));
    world.pause(node);
    demand_all_on(world, 1 - node, kTurns);
    world.advance(seconds(6));
    world.boot(node);
  }
}

struct NamedStory {
  const char* name;
  Story tell;
};
constexpr NamedStory kStories[] = {{"split", plain_split},
                                   {"maintenance ends in a split", maintenance_ends_in_split},
                                   {"devices return in a split", devices_return_in_split},
                                   {"a daemon restarts in a split", daemon_restarts_in_split},
                                   {"an operator takes over in a split", operator_takes_over_in_split},
                                   {"a second split after a restart", second_split_after_a_restart},
                                   {"a split after a pause", split_after_a_pause},
                                   {"split without clients", split_without_clients},
                                   {"deaf", deaf},
                                   {"mains lost", mains_lost},
                                   {"hang with one outlet off", hang_with_one_outlet_off},
                                   {"failed stop", failed_stop},
                                   {"reboot beside an unserved pool", reboot_beside_an_unserved_pool},
                                   {"hanging shutdown", hanging_shutdown},
                                   {"reset loop", reset_loop},
                                   {"hang loop", hang_loop}};

}  // namespace

void add_room(Plan& plan, std::uint64_t seed) {
  std::mt19937_64 random(seed ^ 0x726f6f6dULL);
  const auto pick = [&random](int below) { return std::uniform_int_distribution<int>(0, below - 1)(random); };
  WorldOptions& options = plan.options;
  agent::EnginePolicy& policy = options.policy;
  if (policy.silence != kShippedSilence || !policy.fences || options.pacemaker) return;
  options.room = {.wiring = pick(2) == 0 ? Wiring::bmc : static_cast<Wiring>(pick(4)),
                  .power_drop = milliseconds(pick(2) == 0 ? 0 : 1 + pick(20'000)),
                  .firmware = seconds(pick(8) == 0 ? 10 + pick(140) : 0),
                  .reboots = pick(4) == 0};
  if (options.mailbox_disks > 0 || options.corosync || pick(2) == 0) return;

  policy.automatic_takeover = policy.automatic_giveback = policy.hand_over_at_shutdown = policy.queries_power = true;
  options.on_stop_failure = agent::OnStopFailure::fence;
  const NamedStory& story = kStories[pick(std::size(kStories))];
  if (story.tell == deaf) options.network = true;
  if (story.tell == reboot_beside_an_unserved_pool) options.room.firmware = seconds(10 + pick(140));
  const auto node = static_cast<NodeIndex>(pick(2));
  const int percent = pick(100);
  const Act act{Act::Sort::fault, story.name,
                fmt::format("boot both, then: {} ({}, {})", story.name, node == 0 ? "a" : "b", percent),
                [=](World& world) {
                  for (const NodeIndex each : {0UL, 1UL}) world.boot(each);
                  world.advance(seconds(8));
                  if (world.settled()) story.tell(world, node, percent);
                }};
  plan.acts.insert(plan.acts.begin(), {act, quiet_act({})});
}

}  // namespace hapair::world
