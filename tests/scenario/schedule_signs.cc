// Gives some seeds reserved disks or a mailbox disk, and a failure whose right outcome is known.
#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <random>

#include "tests/scenario/schedule.h"

namespace hapair::world {
namespace {

using SignsStory = void (*)(World&, NodeIndex, int percent);

constexpr Duration kAllTurns = seconds(300);

bool has_reservations(const World& world) { return world.options().room.wiring == Wiring::bmc_then_disks; }
bool has_signs(const World& world) { return !world.options().frozen_counters; }

void set_links(World& world, bool up) {
  world.set_link(up);
  world.set_network(up);
}

void set_disks(World& world, NodeIndex node, bool reached) {
  world.reserved_disks().set_reached(node, reached);
  if (!has_reservations(world)) world.set_mailbox(node, 0, reached);
}

void expect(World& world, Duration within, const char* what, const std::function<bool()>& done) {
  if (!world.advance_until([&] { return done() || !world.violations().empty(); }, within))
    world.violation(fmt::format("{} within {:.0f} s\n{}", what, ms_of(within) / 1000, world.describe()));
}

void expect_all_on(World& world, NodeIndex node) {
  expect(world, kAllTurns, "the healthy node does not serve both pools",
         [&] { return world.has_all(node, 0) && world.has_all(node, 1); });
}

bool was_logged(World& world, std::size_t from, std::string_view kind) {
  return std::any_of(std::next(world.told().begin(), static_cast<std::ptrdiff_t>(from)), world.told().end(),
                     [kind](const Told& told) { return told.record.kind == kind; });
}

void expect_prompt_fence(World& world) {
  const std::size_t from = world.told().size();
  expect(world, has_signs(world) ? kShippedSilence + seconds(2) : kAllTurns, "no fence begins",
         [&] { return was_logged(world, from, "fence-started"); });
}

void expect_no_harm(World& world, std::size_t from) {
  if (has_signs(world) && (was_logged(world, from, "fence-started") || was_logged(world, from, "resource-stopped")))
    world.violation("a healthy node is fenced, or a pool is stopped");
}

void split_of_healthy_nodes(World& world, NodeIndex /*node*/, int percent) {
  const std::size_t from = world.told().size();
  set_links(world, false);
  world.slow_down_mailbox(!has_reservations(world) && percent % 2 == 0);
  world.advance(seconds(10 + percent));
  world.slow_down_mailbox(false);
  expect_no_harm(world, from);
}

// The nodes with a mailbox disk have a watchdog, which would end the hang first.
void hang(World& world, NodeIndex node, int percent) {
  if (!has_reservations(world)) return;
  set_links(world, false);
  if (has_signs(world) && percent < 50) world.advance(milliseconds(700 * percent));
  world.pause(node);
  expect_prompt_fence(world);
  expect_all_on(world, 1 - node);
}

void mains_loss(World& world, NodeIndex node, int /*percent*/) {
  world.lose_mains(node);
  expect_prompt_fence(world);
  if (!has_reservations(world)) return;
  expect(world, seconds(4), "the dead BMC delays the disks",
         [&] { return world.has_all(1 - node, 0) && world.has_all(1 - node, 1); });
}

void only_disks_lost(World& world, NodeIndex node, int /*percent*/) {
  const std::size_t from = world.told().size();
  set_disks(world, node, false);
  has_reservations(world) ? expect_all_on(world, 1 - node) : world.advance(seconds(20));
  if (was_logged(world, from, "fence-started")) world.violation("a node that answers is fenced");
}

void links_and_disks_lost(World& world, NodeIndex node, int percent) {
  set_links(world, false);
  if (has_signs(world) && percent < 50) world.advance(milliseconds(1500 * percent));
  set_disks(world, node, false);
  world.advance(seconds(90));
  if (has_signs(world) && world.power_losses(1 - node) > 0) world.violation("the node with the disks is switched off");
}

void wakes_after_a_disk_fence(World& world, NodeIndex node, int percent) {
  if (!has_reservations(world)) return;
  world.room().set_reachable(1 - node, false);
  set_links(world, false);
  world.pause(node);
  expect_all_on(world, 1 - node);
  world.advance(milliseconds(300 * percent));
  world.resume(node);
  expect(world, seconds(5), "the preempted node keeps its pool", [&] { return !world.has_any(node, node); });
  world.advance(seconds(90));
  if (!world.powered(1 - node)) world.violation("a preempted node fences its partner");
}

// The ports of one switch return at different times.
void switch_reboots(World& world, NodeIndex node, int percent) {
  const std::size_t from = world.told().size();
  const auto set_port = [&world](NodeIndex each, bool up) {
    world.set_carrier(each, up);
    world.room().set_reachable(each, up);
  };
  set_links(world, false);
  for (const NodeIndex each : {node, 1 - node}) set_port(each, false);
  world.advance(seconds(20 + percent));
  set_port(node, true);
  world.advance(milliseconds(200 * percent));
  set_port(1 - node, true);
  set_links(world, true);
  world.advance(seconds(3));
  expect_no_harm(world, from);
}

constexpr std::pair<const char*, SignsStory> kSignsStories[] = {{"split with signs", split_of_healthy_nodes},
                                                                {"hang with signs", hang},
                                                                {"mains lost with signs", mains_loss},
                                                                {"only the disks lost", only_disks_lost},
                                                                {"links and disks lost", links_and_disks_lost},
                                                                {"wakes after a disk fence", wakes_after_a_disk_fence},
                                                                {"switch reboots", switch_reboots}};

}  // namespace

void add_signs(Plan& plan, std::uint64_t seed) {
  std::mt19937_64 random(seed ^ 0x7369676e73ULL);
  const auto pick = [&random](int below) { return std::uniform_int_distribution<int>(0, below - 1)(random); };
  if (pick(12) != 0) return;
  WorldOptions options{.seed = plan.options.seed, .network = pick(2) == 0, .policy = scenario_policy()};
  options.leap = plan.options.leap;
  use_shipped_timings(options);
  options.room = {
      .power_drop = milliseconds(pick(2) == 0 ? 0 : 1 + pick(20'000)), .reboots = pick(2) == 0, .cycles = true};
  if (pick(3) == 0) {
    options.mailbox_disks = 1;
    options.mailbox_beats = true;
    options.policy.beats_end = milliseconds(670);
  } else {
    options.room.wiring = Wiring::bmc_then_disks;
    options.frozen_counters = pick(10) == 0;
  }
  const auto& [name, tell] = kSignsStories[pick(std::size(kSignsStories))];
  const auto node = static_cast<NodeIndex>(pick(2));
  const int percent = pick(100);
  plan.options = options;
  plan.acts = {{Act::Sort::fault, name,
                fmt::format("boot both, then: {} ({}, {})", name, node == 0 ? "a" : "b", percent),
                [node, percent, story = tell](World& world) {
                  for (const NodeIndex each : {0UL, 1UL}) world.boot(each);
                  world.advance(seconds(8));
                  // A simulated mailbox disk stalls now and then, and the nodes withdraw their signs meanwhile.
                  const auto ready = [&] { return !has_signs(world) || world.signs_agreed(); };
                  expect(world, seconds(30), "the nodes do not agree on signs of life", ready);
                  if (world.settled()) story(world, node, percent);
                }}};
}

}  // namespace hapair::world
