// Everyday faults and reloads of a node that stays up.
#include "tests/scenario/world.h"

namespace hapair::world {

void World::set_installed(NodeIndex node, agent::ResourceId id, bool installed) {
  nodes_[node].pools[id.pool][id.resource].missing = !installed;
  if (!installed) fault();
}

void World::set_stray(NodeIndex node, agent::ResourceId id, bool runs) {
  nodes_[node].pools[id.pool][id.resource].stray = runs && nodes_[node].powered && !has_any(node, id.pool);
  if (runs) fault();
}

void World::break_resource(NodeIndex node, agent::ResourceId id) {
  Resource& resource = nodes_[node].pools[id.pool][id.resource];
  if (resource.state == RealState::running && !nodes_[node].paused) resource.state = RealState::broken;
  fault();
}

void World::set_carrier(NodeIndex node, bool up) {
  nodes_[node].carrier = up;
  if (!up) fault();
  if (nodes_[node].agent) tell_carrier(node);
}

void World::lose_one_path(NodeIndex node) {
  schedule(Duration{}, Scope::agent, node, [this, node] {
    for (agent::PoolIndex pool = 0; pool < pools(); ++pool)
      step(node, agent::ClientNetworkSeen{pool, {.links_down = 1}, "eth1 has no link", false, true});
  });
}

void World::set_unready(NodeIndex node, bool unready) {
  if (unready) fault();
  const agent::NodeFaults faults{.unready = static_cast<std::uint16_t>(unready ? (1U << pools()) - 1 : 0)};
  schedule(Duration{}, Scope::agent, node, [this, node, faults] { step(node, agent::FaultsSeen{faults}); });
}

void World::set_unchecked(NodeIndex node) {
  fault();
  schedule(Duration{}, Scope::agent, node,
           [this, node] { step(node, agent::FaultsSeen{{.node = agent::NodeFaults::kUnchecked}}); });
}

void World::tell_carrier(NodeIndex node) {
  schedule(Duration{}, Scope::agent, node, [this, node] {
    const bool up = nodes_[node].carrier;
    const agent::NetworkFaults faults{.links_down = static_cast<std::uint8_t>(up ? 0 : 1)};
    for (agent::PoolIndex pool = 0; pool < pools(); ++pool)
      step(node, agent::ClientNetworkSeen{pool, faults, up ? "" : "eth0 has no link", !up});
  });
}

void World::set_disk_read_only(NodeIndex node) {
  set_disk_fails(node, true);
  nodes_[node].disk_read_only = true;
  if (nodes_[node].agent)
    schedule(seconds(1), Scope::agent, node, [this, node] { step(node, agent::StateDiskSuspect{}); });
}

void World::wipe_record(NodeIndex node) {
  nodes_[node].record_corrupt = false;
  nodes_[node].record_reset = true;
  history_.on_record_lost();
  history_.on_overruled(node);
  put_on_disk(node, std::nullopt, true);
}

void World::reload(NodeIndex index, const Editions& next) {
  Node& node = nodes_[index];
  if (!node.agent || node.paused || node.agent_hung || node.configuration.reloading()) return;
  if (node.configuration.listed_pools() != node.agent->engine.config().pools.size()) return;
  if (gives_disk_twice_unseen(index, next)) return;
  step(index, node.configuration.begin_reload(plans_, next));
  check();
}

void World::swap_configuration(NodeIndex node) {
  const Configuration before = nodes_[node].configuration;
  nodes_[node].configuration.swap();
  for (const auto& checker : checkers_) checker->on_swap(*this, node, before);
}

void World::edit_configuration(NodeIndex node, const Editions& next) {
  if (!nodes_[node].powered) nodes_[node].configuration.replace(next);
}

// As hapaird does after a reload that has changed the list of pools.
void World::restart_in_place(NodeIndex node) {
  schedule(milliseconds(20), Scope::agent, node, [this, node] {
    const Agent& own = *nodes_[node].agent;
    if (own.leaves) return;
    if (!own.engine.under_way().empty()) return restart_in_place(node);
    fault();
    agent_gone(node, ccm::ClientState::left);
    start_agent(node);
  });
}

// hapaird logs the outcome, not the engine.
void World::end_reload(NodeIndex node, const std::string& problem) {
  nodes_[node].configuration.end_reload();
  if (configuration(node).listed_pools() != engine(node)->config().pools.size()) restart_in_place(node);
  told_.push_back({node,
                   {now_,
                    agent::Severity::notice,
                    problem.empty() ? "reloaded" : "reload-refused",
                    {},
                    0,
                    problem.empty() ? "reloaded" : "reload rejected: " + problem,
                    {}}});
}

}  // namespace hapair::world
