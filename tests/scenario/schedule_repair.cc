// Long repairs: one node stays dead while the other has faults, commands, restarts and reboots.
#include <fmt/core.h>

#include <array>
#include <cstdint>
#include <random>

#include "tests/scenario/schedule.h"

namespace hapair::world {
namespace {

using Kind = agent::OperatorCommand::Kind;

struct Survivor {
  World& world;
  NodeIndex node = 0;
  agent::PoolIndex pool = 0;

  [[nodiscard]] NodeIndex partner() const { return 1 - node; }
  void order(Kind kind, agent::PoolIndex which) const {
    world.command(node, {.kind = kind, .pools = {which}, .by = "root", .node = world.name(node)});
  }
  void order_for_a_while(Kind begins, Kind ends) const {
    order(begins, pool);
    world.advance(seconds(3));
    order(ends, pool);
  }
  void cut_links() const {
    for (ReplicatedDisk& disk : world.replicated_disks()) disk.set_link(false);
    world.set_link(false);
    world.set_network(false);
    world.set_ring(false);
  }
  void set_third_party(bool reached) const {
    world.reserved_disks().set_reached(node, reached);
    world.set_mailbox(node, 0, reached);
    world.set_device(node, reached);
  }
};

struct RepairEvent {
  Act::Sort sort;
  const char* name;
  void (*run)(Survivor);
};

constexpr auto kDeaths = std::to_array<RepairEvent>({
    {Act::Sort::fault, "partner crashes", [](Survivor s) { s.world.power_off(s.partner()); }},
    {Act::Sort::fault, "partner loses mains", [](Survivor s) { s.world.lose_mains(s.partner()); }},
    {Act::Sort::fault, "partner loses mains", [](Survivor s) { s.world.lose_mains(s.partner()); }},
    {Act::Sort::fault, "partner hangs",
     [](Survivor s) {
       s.cut_links();
       s.world.pause(s.partner());
     }},
    {Act::Sort::fault, "partner stalls in its boot",
     [](Survivor s) {
       s.world.stall_boot(s.partner());
       s.world.reset(s.partner());
     }},
    {Act::Sort::command, "partner is shut down and unplugged",
     [](Survivor s) {
       s.world.shut_down(s.partner(), false);
       s.world.advance(seconds(5));
       s.world.lose_mains(s.partner());
     }},
    {Act::Sort::fault, "one returns after a site outage",
     [](Survivor s) {
       for (const NodeIndex node : {0UL, 1UL}) s.world.lose_mains(node);
       s.world.advance(seconds(5));
       s.world.boot(s.node);
     }},
});

constexpr auto kTroubles = std::to_array<RepairEvent>({
    {Act::Sort::command, "survivor stops and starts a pool",
     [](Survivor s) { s.order_for_a_while(Kind::stop_pool, Kind::start_pool); }},
    {Act::Sort::command, "survivor is in standby",
     [](Survivor s) { s.order_for_a_while(Kind::standby_on, Kind::standby_off); }},
    {Act::Sort::command, "survivor restarts with a stopped pool",
     [](Survivor s) {
       s.order(Kind::stop_pool, s.pool);
       s.world.advance(seconds(3));
       s.world.kill_agent(s.node);
       s.world.start_agent(s.node);
       s.world.advance(seconds(3));
       s.order(Kind::start_pool, s.pool);
     }},
    {Act::Sort::fault, "survivor has a failed start",
     [](Survivor s) {
       s.world.set_action_fails(s.node, {s.pool, 2}, agent::ResourceAction::start, true);
       s.world.kill_resource(s.node, {s.pool, 2});
       s.world.advance(seconds(20));
       s.world.set_action_fails(s.node, {s.pool, 2}, agent::ResourceAction::start, false);
     }},
    {Act::Sort::fault, "survivor's hapaird restarts",
     [](Survivor s) {
       if (s.pool == 1) s.world.lengthen_lease(s.node);
       s.world.kill_agent(s.node);
       s.world.advance(milliseconds(500));
       s.world.start_agent(s.node);
     }},
    {Act::Sort::fault, "survivor's ccmd restarts",
     [](Survivor s) {
       s.world.kill_ccm(s.node);
       s.world.advance(milliseconds(500));
       s.world.start_ccm(s.node);
     }},
    {Act::Sort::command, "survivor reboots", [](Survivor s) { s.world.shut_down(s.node, true); }},
    {Act::Sort::fault, "survivor resets", [](Survivor s) { s.world.reset(s.node); }},
    {Act::Sort::fault, "survivor's third party pauses",
     [](Survivor s) {
       s.set_third_party(false);
       s.world.advance(seconds(s.pool == 0 ? 30 : 2));
       s.set_third_party(true);
     }},
    {Act::Sort::command, "survivor gets a confirmation",
     [](Survivor s) {
       if (s.world.powered(s.partner())) return;
       s.world.command(s.node, {.kind = Kind::confirm_down, .by = "root", .partner = s.world.name(s.partner())});
     }},
});

constexpr auto kReturns = std::to_array<RepairEvent>({
    {Act::Sort::repair, "partner boots", [](Survivor s) { s.world.boot(s.partner()); }},
    {Act::Sort::repair, "partner boots without links",
     [](Survivor s) {
       s.cut_links();
       s.world.boot(s.partner());
       s.world.resume(s.partner());
     }},
    {Act::Sort::fault, "partner boots, cut off from a survivor without its third party",
     [](Survivor s) {
       s.cut_links();
       s.set_third_party(false);
       s.world.boot(s.partner());
       s.world.advance(seconds(80));
       s.set_third_party(true);
     }},
    {Act::Sort::fault, "partner outlives the survivor",
     [](Survivor s) {
       s.world.lose_mains(s.node);
       s.world.boot(s.partner());
       s.world.resume(s.partner());
     }},
});

}  // namespace

void add_long_repair(Plan& plan, std::uint64_t seed) {
  std::mt19937_64 random(seed ^ 0x726570616972ULL);
  const auto pick = [&random](std::size_t below) { return static_cast<std::size_t>(random() % below); };
  if (plan.features.empty() || pick(5) != 0) return;
  const NodeIndex node = pick(2);
  const auto add = [&](const RepairEvent& event) {
    constexpr std::array kLongestWaitsMs{1000UL, 6000UL, 30'000UL};
    const agent::PoolIndex pool = pick(2);
    plan.acts.push_back({event.sort, event.name,
                         fmt::format("{} (survivor {}, pool {})", event.name, node == 0 ? "a" : "b", pool),
                         [run = event.run, node, pool](World& world) { run({world, node, pool}); },
                         milliseconds(pick(kLongestWaitsMs.at(pick(kLongestWaitsMs.size())))), pick(3) != 0});
  };
  plan.acts.resize(1);
  add(kDeaths.at(pick(kDeaths.size())));
  for (std::size_t left = 3 + pick(3); left > 0; --left) add(kTroubles.at(pick(kTroubles.size())));
  add(kReturns.at(pick(kReturns.size())));
}

}  // namespace hapair::world
