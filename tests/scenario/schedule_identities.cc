// Gives the pools disks with identities, and lets their names lead to the wrong ones among the other events.
#include <fmt/core.h>

#include <array>
#include <random>

#include "tests/scenario/schedule.h"

namespace hapair::world {
namespace {

using Kind = agent::OperatorCommand::Kind;

void move_to_new_disk(World& world, NodeIndex node, agent::PoolIndex pool) {
  const auto order = [&](Kind kind) {
    world.command(node, {.kind = kind, .pools = {pool}, .by = "root"});
    world.advance(seconds(2));
  };
  order(Kind::stop_pool);
  if (world.in_touch() && world.rail_works() && world.connect_new_disk(pool)) order(Kind::accept_storage);
  order(Kind::start_pool);
}

struct DiskEvent {
  Act::Sort sort;
  const char* name;
  void (*run)(World&, NodeIndex, agent::PoolIndex);
};

template <Miswiring kHow>
void miswire_name(World& world, NodeIndex node, agent::PoolIndex pool) {
  world.miswire(node, pool, kHow);
}

constexpr auto kDiskEvents = std::to_array<DiskEvent>({
    {Act::Sort::fault, "names-swapped", miswire_name<Miswiring::swapped>},
    {Act::Sort::fault, "names-swapped", miswire_name<Miswiring::swapped>},
    {Act::Sort::fault, "disk-cloned", miswire_name<Miswiring::clone>},
    {Act::Sort::fault, "disk-replaced", miswire_name<Miswiring::replaced>},
    {Act::Sort::fault, "stale-half", miswire_name<Miswiring::stale>},
    {Act::Sort::repair, "names-repaired",
     [](World& world, NodeIndex node, agent::PoolIndex) { world.repair_names(node); }},
    {Act::Sort::repair, "member-replaced",
     [](World& world, NodeIndex, agent::PoolIndex) { world.replace_mirror_member(); }},
    {Act::Sort::command, "pool accept-storage", move_to_new_disk},
});

}  // namespace

void add_disk_identities(Plan& plan, std::uint64_t seed) {
  std::mt19937_64 random(seed ^ 0x6964656e74697479ULL);
  const auto pick = [&random](std::size_t below) { return static_cast<std::size_t>(random() % below); };
  plan.options.identifies_disks = true;
  if (plan.features.empty() || pick(2) == 0) return;
  for (std::size_t left = 1 + pick(3); left > 0; --left) {
    constexpr std::array kLongestWaitsMs{100UL, 4000UL, 70'000UL};
    const DiskEvent& event = kDiskEvents.at(pick(kDiskEvents.size()));
    const NodeIndex node = pick(2);
    const agent::PoolIndex pool = pick(2);
    const auto place = static_cast<std::ptrdiff_t>(1 + pick(plan.acts.size()));
    plan.acts.insert(plan.acts.begin() + place,
                     {event.sort, event.name, fmt::format("{} {} (pool {})", event.name, node == 0 ? "a" : "b", pool),
                      [run = event.run, node, pool](World& world) { run(world, node, pool); },
                      milliseconds(pick(kLongestWaitsMs.at(pick(kLongestWaitsMs.size()))))});
  }
}

}  // namespace hapair::world
