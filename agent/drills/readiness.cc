#include "agent/drills/readiness.h"

#include <fmt/core.h>

#include <algorithm>

#include "agent/config/limits.h"
#include "agent/drills/json_fields.h"
#include "agent/shell/resource_call.h"

namespace hapair::drills {
namespace {

using cli::Json;

void add(std::vector<Point>& points, std::string what, bool holds, std::string missing) {
  points.push_back({std::move(what), holds ? std::string() : std::move(missing)});
}

// "rail shm is searching"; empty where all work.
std::string broken_link(const Json& ccm) {
  for (const Json& rail : ccm.value("rails", Json::array())) {
    if (text(rail, "handshake") != "connected") {
      return fmt::format("rail {} is {}", text(rail, "name"), text(rail, "handshake"));
    }
    if (rail.value("late", false)) return fmt::format("rail {} is late", text(rail, "name"));
  }
  for (const Json& network : ccm.value("networks", Json::array())) {
    if (text(network, "state") != "beats") {
      return fmt::format("{} {} is {}", network.value("is_disk", false) ? "disk" : "network", text(network, "name"),
                         text(network, "state"));
    }
  }
  return {};
}

void look_at_node(const Json& status, std::vector<Point>& points) {
  const std::string node = text(status, "node");
  const std::string partner = text(status, "partner");
  const Json seen = status.value("partner_status", Json::object());
  const std::string verdict = seen.is_object() ? text(seen, "verdict") : "";
  add(points, fmt::format("{} sees {} alive", node, partner), verdict == "alive",
      fmt::format("{} sees {} {}: wait until it is alive, or see hapair status", node, partner,
                  verdict.empty() ? "not at all" : verdict));
  const Json ccm = status.value("ccm", Json::object());
  const std::string broken = ccm.is_object() ? broken_link(ccm) : "its ccmd does not run";
  add(points, fmt::format("every rail and network of {} works", node), broken.empty(),
      fmt::format("on {} {}: one fault more could be too many", node, broken));
  for (const Json& forbidden : status.value("inhibitions", Json::array())) {
    const std::string what = text(forbidden, "what");
    if (what == "partner-maintenance") continue;  // the partner tells it too
    add(points, fmt::format("nothing is forbidden on {}", node), false,
        fmt::format("{} is in force on {} ({}): hapair {}", what == "maintenance" ? what : "a ban of " + what, node,
                    text(forbidden, "reason"), what == "maintenance" ? "maintenance off" : "enable " + what));
  }
  for (const Json& trouble : status.value("mailbox_troubles", Json::array())) {
    add(points, fmt::format("the mailbox disks of {} do their work", node), false,
        fmt::format("on {}: {}", node, trouble.get<std::string>()));
  }
  for (const Json& device : status.value("fence_health", Json::array())) {
    const std::string name = text(device, "name");
    const std::string health = text(device, "health");
    add(points, fmt::format("fence device {} of {} is healthy", name, node), health == "ok" || health == "unmonitored",
        fmt::format("fence device {} of {} is {}: run hapair fence test there", name, node, health));
  }
  const std::string to_do = text(status, "to_do");
  add(points, fmt::format("{} needs no operator", node), to_do.empty(),
      fmt::format("{} needs an operator first: {}", node, to_do));
}

const Json* pool_in(const Json& status, std::string_view name) {
  const auto pools = status.find("pools");
  if (pools == status.end()) return nullptr;
  const auto it =
      std::find_if(pools->begin(), pools->end(), [name](const Json& pool) { return text(pool, "name") == name; });
  return it == pools->end() ? nullptr : &*it;
}

void look_at_pools(const agent::AgentConfig& config, const PairView& view, std::vector<Point>& points) {
  for (const agent::PoolConfig& pool : config.pools) {
    const std::string name = pool.name.text();
    const bool own = pool.home.view() == config.pair.node.view();
    const Json* home = pool_in(own ? view.here : view.there, name);
    const Json* other = pool_in(own ? view.there : view.here, name);
    const std::string at_home = home == nullptr ? "not known" : text(*home, "state");
    const std::string elsewhere = other == nullptr ? "not known" : text(*other, "state");
    add(points, fmt::format("{} is served by {}, its home", name, pool.home.view()),
        at_home == "serving" && elsewhere == "elsewhere",
        fmt::format("{} is {} on {}, its home, and {} on the other node: {}", name, at_home, pool.home.view(),
                    elsewhere,
                    elsewhere == "serving" ? "hapair giveback there, or wait until it goes back"
                                           : "wait until that has ended, or see hapair status"));
  }
}

// One that dies for real while a drill has used up the last fence would stay where it is.
void look_at_fences(const Json& status, std::uint32_t least, std::vector<Point>& points) {
  const auto left = status.find("fences_left");
  if (left == status.end() || !left->is_number_unsigned()) return;
  const std::string node = text(status, "node");
  const std::string partner = text(status, "partner");
  add(points, fmt::format("{} may still fence {} by itself", node, partner), left->get<std::uint32_t>() >= least,
      fmt::format("{} fences {} by itself {} more within fencing.limit_within_ms{}: wait, or give a higher "
                  "fencing.limit",
                  node, partner,
                  *left == 0   ? std::string("not once")
                  : *left == 1 ? std::string("once")
                               : fmt::format("{} times", left->get<std::uint32_t>()),
                  least > 1 ? ", and this drill would take one of them" : ""));
}

bool has_other_way(const agent::AgentConfig& config, bool disk) {
  return std::ranges::any_of(config.pair.networks,
                             [disk](const auto& network) { return !disk || !network.device.empty(); });
}

// hapaird counts them from the pool's start on, and gives the pool away after the last.
void look_at_restarts(const agent::AgentConfig& config, const Json& there, std::vector<Point>& points) {
  const auto partner = config.pair.partner.view();
  const auto pool =
      std::ranges::find_if(config.pools, [partner](const auto& each) { return each.home.view() == partner; });
  const Json* known = pool == config.pools.end() ? nullptr : pool_in(there, pool->name.view());
  if (known == nullptr) return;
  const agent::ResourceConfig& resource = pool->resources.back();
  int used = 0;
  for (const Json& each : known->value("resources", Json::array())) {
    if (text(each, "name") == resource.name) used = each.value("restarts", 0);
  }
  add(points, fmt::format("{} can be started again where it is", agent::title_of(*pool, resource)),
      used + 2 <= resource.restarts,
      fmt::format("{} has failed {} times since {} was started, and {} gives the pool away after {}: move the pool to "
                  "{} and back, which starts the count anew",
                  agent::title_of(*pool, resource), used, pool->name.view(), partner, resource.restarts,
                  config.pair.node.view()));
}

void look_at_takeover(const Fault& fault, const agent::AgentConfig& config, const PairView& view,
                      std::vector<Point>& points) {
  const std::string partner = config.pair.partner.text();
  add(points, fmt::format("{} has a pool that can be taken", partner),
      std::ranges::any_of(config.pools, [&](const auto& pool) { return pool.home.view() == partner; }),
      fmt::format("no pool has its home on {}: run the drill there", partner));
  for (const Json* status : {&view.here, &view.there}) {
    if (!status->is_object()) continue;
    for (const Json& trouble : status->value("quorum_troubles", Json::array())) {
      add(points, "the survivor keeps its quorum", false,
          fmt::format("on {}: {}", text(*status, "node"), trouble.get<std::string>()));
    }
  }
  if (fault.pools != Pools::taken) return;
  look_at_fences(view.here, 2, points);
  add(points, "takeovers happen by themselves", config.takeover.automatic,
      "takeover.automatic is false: its pools would wait for an operator");
  add(points, fmt::format("a fence agent can switch {} off and on", partner),
      std::ranges::any_of(config.fencing.devices, agent::switches_power),
      fmt::format("fencing.devices has no fence agent: nothing could switch {} on again", partner));
}

// Of cuts: something must be left that tells each node that the other lives.
void look_at_ways(const Fault& fault, const agent::AgentConfig& config, std::vector<Point>& points) {
  if (fault.name == "rail-cut") {
    add(points, "another rail is left", config.pair.rails.size() > 1, "there is one rail only: use rails-cut");
  } else if (fault.name == "rails-cut" || fault.name == "packet-loss") {
    add(points, "a network of beats or a mailbox disk is left", has_other_way(config, false),
        "there is neither a network of beats nor a mailbox disk: the nodes would fence each other");
  } else if (fault.name == "links-cut") {
    add(points, "a mailbox disk is left", has_other_way(config, true),
        "there is no mailbox disk (ccm.mailbox_disks): the nodes would fence each other");
  }
}

}  // namespace

std::vector<Point> protection(const agent::AgentConfig& config, const PairView& view) {
  std::vector<Point> points;
  const std::string node = config.pair.node.text();
  const std::string partner = config.pair.partner.text();
  const bool both = view.here.is_object() && view.there.is_object();
  add(points, fmt::format("{} and {} answer", node, partner), both,
      fmt::format("{} does not answer: {}", view.here.is_object() ? partner : node, view.silence));
  if (!both) return points;
  const std::string reached = fmt::format("{} of pair {}", text(view.there, "node"), text(view.there, "pair"));
  const std::string meant = fmt::format("{} of pair {}", partner, config.pair.pair.view());
  add(points, fmt::format("drills.partner_command reaches {}", partner), reached == meant,
      fmt::format("drills.partner_command reaches {}, and not {}: correct it", reached, meant));
  if (reached != meant) return points;
  look_at_node(view.here, points);
  look_at_node(view.there, points);
  look_at_fences(view.here, 1, points);
  look_at_fences(view.there, 1, points);
  look_at_pools(config, view, points);
  const bool differ =
      view.here.value("configuration_differs", false) || view.there.value("configuration_differs", false);
  add(points, "both nodes are configured alike", !differ, "the configurations of the two nodes differ: hapair status");
  return points;
}

std::vector<Point> readiness(const Fault& fault, const agent::AgentConfig& config, const PairView& view) {
  std::vector<Point> points = protection(config, view);
  if (fault.place == Place::nowhere) {
    add(points, "one of the two nodes can undo it", false,
        fmt::format("after {} no node would be left to measure and to undo it: do it by hand, at a time of your choice",
                    fault.name));
  }
  add(points, "hapair decides itself", config.arbiter != agent::ArbiterKind::pacemaker,
      "the arbiter is pacemaker: drill with the cluster's own commands");
  if (fault.pools != Pools::stay) look_at_takeover(fault, config, view, points);
  if (fault.name == "resource-fail") look_at_restarts(config, view.there, points);
  if (fault.name == "ccmd-hang") {
    const agent::Tolerance tolerance = agent::tolerance(config);
    add(points, "the pair survives this pause", tolerance.pause > fault.lasts,
        fmt::format("this pause would cost a takeover, because {} is too short", tolerance.limited_by));
  }
  look_at_ways(fault, config, points);
  return points;
}

std::vector<std::string> missing_of(const std::vector<Point>& points) {
  std::vector<std::string> missing;
  for (const Point& point : points) {
    if (!point.missing.empty()) missing.push_back(point.missing);
  }
  return missing;
}

}  // namespace hapair::drills
