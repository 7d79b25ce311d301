// Injects each failure that `hapair check` and health name into drawn configurations, and compares what happens with
// the forecast. HAPAIR_CONFIGURATIONS=N is how many are drawn.
#include "agent/config/forecast.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <map>
#include <set>

#include "tests/scenario/combination.h"

namespace hapair::world {
namespace {

using agent::FailureKind;
using agent::PoolIndex;

// Covers three turns to fence, the longest lease and a reboot.
constexpr Duration kPatience = seconds(300);
// Longer than a lease and its watchdog, so that late harm is seen too.
constexpr Duration kStep = seconds(60);
constexpr std::string_view kNoOperator = "no operator is needed";

enum class Pools : std::uint8_t { all, shared, replicated };

struct Injection {
  std::function<void(World&, NodeIndex partner)> run;
  // If the forecast asks for an operator, some pool must really stay down.
  bool operator_means_down = true;
  Pools pools = Pools::all;
};

void cut_links(World& world) {
  world.set_link(false);
  world.set_network(false);
}

void cut_replication(World& world) {
  for (ReplicatedDisk& disk : world.replicated_disks()) disk.set_link(false);
}

void isolate(World& world, NodeIndex node) {
  cut_links(world);
  if (!world.options().corosync) return world.set_mailbox(node, 0, false);
  world.set_ring(false);
  world.set_device(node, false);
}

void lose_both(World& world, NodeIndex partner, bool partner_returns) {
  for (const NodeIndex node : {0UL, 1UL}) world.lose_mains(node);
  world.advance(seconds(10));
  world.boot(1 - partner);
  if (partner_returns) world.boot(partner);
}

void lose_partner_and_mailbox(World& world, NodeIndex partner) {
  world.set_mailbox_disk(0, false);
  world.power_off(partner);
}

const std::multimap<FailureKind, Injection>& injections() {
  static const std::multimap<FailureKind, Injection> kAll{
      {FailureKind::partner_down, {[](World& w, NodeIndex p) { w.power_off(p); }}},
      {FailureKind::partner_down, {[](World& w, NodeIndex p) { w.pause(p); }, false}},
      {FailureKind::partner_powered_off, {[](World& w, NodeIndex p) { w.switch_off_by_hand(p); }}},
      {FailureKind::partner_reboots, {[](World& w, NodeIndex p) { w.reset(p); }}},
      {FailureKind::partner_reboots, {[](World& w, NodeIndex p) { w.panic(p); }}},
      {FailureKind::partner_shuts_down, {[](World& w, NodeIndex p) { w.shut_down(p, false); }}},
      {FailureKind::fence_device_lost, {[](World& w, NodeIndex p) {
         w.room().set_reachable(1 - p, false);
         if (w.options().room.wiring == Wiring::bmc_then_disks) w.reserved_disks().set_reached(1 - p, false);
         w.power_off(p);
       }}},
      {FailureKind::poisoned, {[](World& w, NodeIndex p) { w.hang_agent(p); }}},
      {FailureKind::storage_fenced, {[](World& w, NodeIndex p) {
         w.room().set_reachable(1 - p, false);
         w.pause(p);
         w.advance(seconds(100));
         w.resume(p);
       }}},
      {FailureKind::daemon_lost, {[](World& w, NodeIndex p) { w.hang_agent(p); }, false}},
      {FailureKind::ccmd_lost, {[](World& w, NodeIndex p) { w.kill_ccm(p); }, false}},
      {FailureKind::storage_stalled, {[](World& w, NodeIndex p) { w.set_storage(p, true); }, false}},
      {FailureKind::rails_lost, {[](World& w, NodeIndex) { w.set_link(false); }}},
      {FailureKind::all_links_lost,
       {[](World& w, NodeIndex) {
          cut_links(w);
          cut_replication(w);
        },
        false}},
      {FailureKind::isolated, {[](World& w, NodeIndex p) { isolate(w, 1 - p); }}},
      {FailureKind::mailbox_lost, {[](World& w, NodeIndex) { w.set_mailbox_disk(0, false); }}},
      // A fence device that reboots brings this partner back, so a pool waits only if the boot stalls.
      {FailureKind::partner_and_mailbox_lost, {lose_partner_and_mailbox, false}},
      // If both fail at once, the lost mailbox may be noticed in time to withhold the power-on.
      {FailureKind::partner_and_mailbox_lost,
       {[](World& w, NodeIndex p) {
          w.stall_boot(p);
          lose_partner_and_mailbox(w, p);
        },
        false}},
      {FailureKind::partner_and_mailbox_lost, {[](World& w, NodeIndex p) {
         w.stall_boot(p);
         w.power_off(p);
         // The worst order: after the power-on, or for DRBD before the witness has chosen a copy.
         if (w.replicated_disks().empty()) w.advance(kStep);
         w.set_mailbox_disk(0, false);
       }}},
      {FailureKind::corosync_stopped, {[](World& w, NodeIndex p) { w.set_corosync(p, false); }}},
      {FailureKind::quorum_device_lost, {[](World& w, NodeIndex) {
         for (const NodeIndex node : {0UL, 1UL}) w.set_device(node, false);
       }}},
      {FailureKind::both_lose_power, {[](World& w, NodeIndex p) { lose_both(w, p, true); }}},
      {FailureKind::returns_alone, {[](World& w, NodeIndex p) { lose_both(w, p, false); }}},
      {FailureKind::mains_lost, {[](World& w, NodeIndex p) { w.lose_mains(p); }, true, Pools::shared}},
      {FailureKind::standby_copy_lost, {[](World& w, NodeIndex p) { w.lose_mains(p); }, true, Pools::replicated}},
      {FailureKind::stays_off, {[](World& w, NodeIndex p) { w.pause(p); }, false}},
      {FailureKind::replication_lost, {[](World& w, NodeIndex) { cut_replication(w); }, false}},
  };
  return kAll;
}

bool all_served(World& world, Pools which) {
  for (PoolIndex pool = 0; pool < world.pools(); ++pool) {
    const bool replicated = pool < world.replicated_disks().size();
    const bool has_shared = world.replicated_disks().size() < world.pools();
    if ((which == Pools::shared && replicated && has_shared) || (which == Pools::replicated && !replicated)) continue;
    const auto serves = [&](NodeIndex node) {
      return world.has_all(node, pool) && !world.paused(node) &&
             !(replicated && world.replicated_disks()[pool].blocks_io(node));
    };
    if (!serves(0) && !serves(1)) return false;
  }
  return true;
}

bool was_logged(World& world, std::string_view kind) {
  return std::ranges::any_of(world.told(), [kind](const Told& told) { return told.record.kind == kind; });
}

// Returns what contradicts the forecast.
std::string compare(const WorldOptions& options, const agent::Forecast& row, const Injection& injection,
                    NodeIndex partner) {
  World world(options);
  for (const NodeIndex node : {0UL, 1UL}) world.boot(node);
  world.advance(seconds(20));
  if (!all_served(world, Pools::all)) return "the pair does not start";
  world.told().clear();
  injection.run(world, partner);
  const Instant began = world.now();
  const Duration least = options.corosync || row.kind == FailureKind::stays_off ? 2 * kStep : kStep;
  bool served = false;
  while (world.now() - began < (served ? least : kPatience)) {
    world.advance(kStep);
    served = all_served(world, injection.pools);
  }
  if (!world.violations().empty()) return world.violations().front();
  if (row.by_itself && !served) return "a pool needs an operator\n" + world.describe();
  if (!row.by_itself && served && injection.operator_means_down) return std::string(kNoOperator);
  using enum agent::Assurance;
  if ((row.assures == no_fence || row.assures == undisturbed) && was_logged(world, "fence-confirmed"))
    return "a node is fenced";
  if ((row.assures == no_move || row.assures == undisturbed) && was_logged(world, "permit")) return "a pool moves";
  if (row.assures == stays_off && world.power_losses(partner) > 0 && !options.watchdog && world.powered(partner))
    return "it is switched on";
  return {};
}

TEST(Forecast, AgreesWithTheSimulator) {
  const char* wanted = std::getenv("HAPAIR_CONFIGURATIONS");
  const std::size_t count = wanted == nullptr ? 8 : std::strtoul(wanted, nullptr, 10);
  std::set<FailureKind> injected;
  for (std::size_t seed = 1; seed <= count; ++seed) {
    std::mt19937_64 random(seed);
    const Combination combination = draw_combination(random);
    WorldOptions options = options_for(combination);
    options.seed = seed;
    // Longer stalls can add up to a silence of the mailbox disk, which would be a second failure.
    options.longest_disk_stall_ms = 500;
    const NodeIndex partner = random() % 2;
    const agent::AgentConfig config = configuration_of(combination, 1 - partner);
    options.poison_reset = config.pair.poison.reset;
    for (const agent::Forecast& row : agent::forecast(config)) {
      const auto [first, last] = injections().equal_range(row.kind);
      // The world has no Corosync with too few votes.
      EXPECT_TRUE(first != last || row.kind == FailureKind::quorum_unsafe) << text_of(row.kind);
      for (auto each = first; each != last; ++each) {
        injected.insert(row.kind);
        std::string problem = compare(options, row, each->second, partner);
        // A row covers both directions, because pools move.
        if (problem == kNoOperator) problem = compare(options, row, each->second, 1 - partner);
        if (problem.empty()) continue;
        ADD_FAILURE() << fmt::format("{} ({}), seed {}: {}\nforecast: {}", text_of(row.kind),
                                     fmt::join(features_of(combination), " "), seed, problem, row.outcome);
      }
    }
  }
  for (const auto& [kind, injection] : injections()) EXPECT_TRUE(injected.contains(kind)) << text_of(kind);
}

}  // namespace
}  // namespace hapair::world
