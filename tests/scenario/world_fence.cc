// Connects the fence room to the world, and has the faults of a server room.
#include <utility>

#include "tests/scenario/world.h"

namespace hapair::world {

FenceRoom::Host World::room_host() {
  return {
      .in_agent = [this](NodeIndex node, Duration after,
                         std::function<void()> run) { schedule(after, Scope::agent, node, std::move(run)); },
      .in_world = [this](Duration after,
                         std::function<void()> run) { schedule(after, Scope::world, 0, std::move(run)); },
      .vary = [this](Duration nominal) { return vary(nominal); },
      .step = [this](NodeIndex node, agent::Event event) { step(node, event); },
      .take_in_heartbeats = [this](NodeIndex node) { drain(node); },
      .poison = [this](NodeIndex node, bool given) { nodes_[node].agent->poison_asked = given ? next_poison_++ : 0; },
      .on_fence =
          [this](NodeIndex asker, bool switches) {
            if (std::exchange(nodes_[asker].round_is_new, false)) history_.on_fenced(now_, asker);
            fence_switches_ = switches;
            for (const auto& checker : checkers_) checker->on_fence(*this, asker);
          },
      .switch_on =
          [this](NodeIndex node) {
            for (const auto& checker : checkers_) checker->on_switched_on(*this, node);
            boot(node);
          },
      .switch_off =
          [this](NodeIndex victim) {
            if (!powered(victim)) return;
            power_off(victim);
            for (const auto& checker : checkers_) checker->on_switched_off(*this, victim);
          }};
}

void World::lose_mains(NodeIndex node) {
  power_off(node);
  room_.lose_mains(node);
}

void World::switch_off_by_hand(NodeIndex node) {
  if (!powered(node)) return;
  power_off(node);
  nodes_[node].off_by_hand_at = now_;
}

void World::set_deaf(NodeIndex node, bool deaf) {
  nodes_[node].deaf_since = deaf ? std::optional(now_) : std::nullopt;
  set_link(!deaf);
}

}  // namespace hapair::world
