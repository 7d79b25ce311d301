#include "agent/tools/drills/readiness.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "agent/config/fence_type.h"
#include "agent/config/limits.h"
#include "agent/daemon/resources/resource_call.h"
#include "agent/tools/drills/json_fields.h"
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::drills {
namespace {

using cli::Json;

void add(std::vector<Point>& points, std::string what, bool holds, std::string missing) {
  points.push_back({std::move(what), holds ? std::string() : std::move(missing)});
}

void check_node(const Json& status, std::vector<Point>& points) {
  const std::string node = text(status, "node");
  const std::string partner = text(status, "partner");
  const Json seen = status.value("partner_status", Json::object());
  const std::string verdict = seen.is_object() ? text(seen, "verdict") : "";
  add(points, fmt::format("{} sees {} as alive", node, partner), verdict == heartbeat::Verdict::alive,
      fmt::format("{} sees {} as {}; wait until it is alive, or run hapair status", node, partner,
                  verdict.empty() ? "unknown" : verdict));
  for (const Json& forbidden : status.value("inhibitions", Json::array())) {
    const std::string what = text(forbidden, "what");
    if (what == "partner-maintenance") continue;  // the partner's own status reports it
    add(points, fmt::format("automatic failover is enabled on {}", node), false,
        fmt::format("{} is set on {} ({}); run hapair {}", what == "maintenance" ? what : "disable " + what, node,
                    text(forbidden, "reason"), what == "maintenance" ? "maintenance off" : "enable " + what));
  }
  const std::string to_do = text(status, "to_do");
  add(points, fmt::format("{} needs no operator", node), to_do.empty(),
      fmt::format("{} needs an operator first: {}", node, to_do));
}

Json findings_of(const Json& status) {
  const Json health = status.is_object() ? status.value("health", Json::object()) : Json();
  return health.is_object() ? health.value("findings", Json::array()) : Json::array();
}

std::string sentence_of(const Json& finding) { return text(finding, "text") + "; " + text(finding, "next_step"); }

// Both nodes usually report the same findings. An operator's holds are left to the checks that can name their reasons.
void check_health(const PairView& view, std::vector<Point>& points) {
  constexpr const char* kHealthy = "hapair health is ok on both nodes";
  std::set<std::string> seen;
  const bool held = !missing_of(points).empty();
  for (const Json* status : {&view.here, &view.there}) {
    for (const Json& finding : findings_of(*status)) {
      if (seen.insert(text(finding, "text")).second && !(held && finding.value("planned", false)))
        add(points, kHealthy, false, sentence_of(finding));
    }
  }
  if (seen.empty()) add(points, kHealthy, view.here.contains("health"), "this hapaird reports no health");
}

// If the partner is down, the failure of the command that asks it is only a symptom.
std::string why_silent(const PairView& view) {
  for (const Json& finding : findings_of(view.here)) {
    if (text(finding, "check") == "partner" && !text(finding, "effect").empty()) return sentence_of(finding);
  }
  return view.silence;
}

const Json* pool_in(const Json& status, std::string_view name) {
  const auto pools = status.find("pools");
  if (pools == status.end()) return nullptr;
  const auto it =
      std::find_if(pools->begin(), pools->end(), [name](const Json& pool) { return text(pool, "name") == name; });
  return it == pools->end() ? nullptr : &*it;
}

void observe_pools(const agent::AgentConfig& config, const PairView& view, std::vector<Point>& points) {
  for (const agent::PoolConfig& pool : config.pools) {
    const std::string name = pool.name.text();
    const bool own = pool.home.view() == config.pair.node.view();
    const Json* home = pool_in(own ? view.here : view.there, name);
    const Json* other = pool_in(own ? view.there : view.here, name);
    const std::string at_home = home == nullptr ? "unknown" : text(*home, "state");
    const std::string elsewhere = other == nullptr ? "not known" : text(*other, "state");
    add(points, fmt::format("{} is served by {}, its home", name, pool.home.view()),
        at_home == "serving" && elsewhere == "elsewhere",
        fmt::format("{} is {} on its home {} and {} on the other node; {}", name, at_home, pool.home.view(), elsewhere,
                    elsewhere == "serving" ? "run hapair giveback there, or wait for the automatic giveback"
                                           : "wait until that has finished, or run hapair status"));
  }
}

// Requires `least` remaining automatic fences. If a drill used the last one, a real failure would not be taken over.
void check_fences(const Json& status, std::uint32_t least, std::vector<Point>& points) {
  const auto left = status.find("fences_left");
  if (left == status.end() || !left->is_number_unsigned()) return;
  const std::string node = text(status, "node");
  const std::string partner = text(status, "partner");
  add(points, fmt::format("{} can still fence {} automatically{}", node, partner, least > 1 ? " after this drill" : ""),
      left->get<std::uint32_t>() >= least,
      fmt::format("automatic fences left for {} within fencing.limit_within_ms: {}{}; wait, or raise fencing.limit",
                  node, left->get<std::uint32_t>(), least > 1 ? ", and this drill would use one" : ""));
}

bool has_other_way(const agent::AgentConfig& config, bool disk) {
  return std::ranges::any_of(config.pair.networks,
                             [disk](const auto& network) { return !disk || !network.device.empty(); });
}

// The drill must leave one restart unused. hapaird counts restarts since the pool started, and then fails it over.
void check_restarts(const agent::AgentConfig& config, const Json& there, std::vector<Point>& points) {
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
  add(points, fmt::format("{} has restarts left", agent::title_of(*pool, resource)), used + 2 <= resource.restarts,
      fmt::format("{} has failed {} times since {} started, and {} fails the pool over after {}; move the pool to {} "
                  "and back to reset the count",
                  agent::title_of(*pool, resource), used, pool->name.view(), partner, resource.restarts,
                  config.pair.node.view()));
}

void check_takeover(const Fault& fault, const agent::AgentConfig& config, const PairView& view,
                    std::vector<Point>& points) {
  const std::string partner = config.pair.partner.text();
  // A power-off also tests the fence device, which needs no pool.
  if (fault.name != "power-off") {
    add(points, fmt::format("{} has a pool to take over", partner),
        std::ranges::any_of(config.pools, [&](const auto& pool) { return pool.home.view() == partner; }),
        fmt::format("{0} is not the home of any pool; run the drill on {0} instead", partner));
  }
  if (fault.pools != Pools::taken) return;
  check_fences(view.here, 2, points);
  add(points, "automatic takeover is on", config.takeover.automatic,
      "takeover.automatic is false, so the pools would wait for an operator");
  add(points, fmt::format("a fence device can power {} off and on", partner),
      std::ranges::any_of(config.fencing.devices, agent::switches_power),
      fmt::format("fencing.devices has no device that can power {} on again", partner));
}

// A drill that cuts links must leave one that still carries heartbeats.
void check_links(const Fault& fault, const agent::AgentConfig& config, std::vector<Point>& points) {
  if (fault.name == "rail-cut") {
    add(points, "another rail remains", config.pair.rails.size() > 1, "there is only one rail; use rails-cut");
  } else if (fault.name == "rails-cut" || fault.name == "packet-loss") {
    add(points, "a heartbeat network or mailbox disk remains", has_other_way(config, false),
        "without a heartbeat network or mailbox disk, one node would be fenced");
  } else if (fault.name == "links-cut") {
    add(points, "a mailbox disk remains", has_other_way(config, true),
        "without a mailbox disk (ccm.mailbox_disks), one node would be fenced");
  }
}

}  // namespace

std::vector<Point> protection(const agent::AgentConfig& config, const PairView& view) {
  std::vector<Point> points;
  const std::string node = config.pair.node.text();
  const std::string partner = config.pair.partner.text();
  const bool both = view.here.is_object() && view.there.is_object();
  add(points, fmt::format("{} and {} answer", node, partner), both,
      fmt::format("{} does not answer: {}", view.here.is_object() ? partner : node, why_silent(view)));
  if (!both) return points;
  const std::string reached = fmt::format("{} of pair {}", text(view.there, "node"), text(view.there, "pair"));
  const std::string meant = fmt::format("{} of pair {}", partner, config.pair.pair.view());
  add(points, fmt::format("drills.partner_command reaches {}", partner), reached == meant,
      fmt::format("drills.partner_command reaches {} instead of {}; correct it", reached, meant));
  if (reached != meant) return points;
  check_node(view.here, points);
  check_node(view.there, points);
  check_health(view, points);
  check_fences(view.here, 1, points);
  check_fences(view.there, 1, points);
  observe_pools(config, view, points);
  return points;
}

std::vector<Point> readiness(const Fault& fault, const agent::AgentConfig& config, const PairView& view) {
  std::vector<Point> points = protection(config, view);
  if (fault.place == Place::nowhere) {
    add(points, "one node remains to undo the fault", false,
        fmt::format("after {} no node would be left to measure and undo it; perform this drill manually", fault.name));
  }
  add(points, "hapair controls failover", config.arbiter != agent::ArbiterKind::pacemaker,
      "the arbiter is pacemaker; test failover with the cluster's own commands");
  if (fault.pools != Pools::stay) check_takeover(fault, config, view, points);
  if (fault.name == "resource-fail") check_restarts(config, view.there, points);
  if (fault.name == "ccmd-hang") {
    const agent::Tolerance tolerance = agent::tolerance(config);
    add(points, "the pair survives this pause", tolerance.pause > fault.lasts,
        fmt::format("this pause would cost a takeover, because {} is too short", tolerance.limited_by));
  }
  check_links(fault, config, points);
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
