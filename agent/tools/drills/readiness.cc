#include "agent/tools/drills/readiness.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "agent/config/fence_type.h"
#include "agent/config/limits.h"
#include "agent/core/model/inhibition.h"
#include "agent/core/model/transitions.h"
#include "agent/daemon/resources/resource_call.h"
#include "agent/health/finding.h"
#include "ccm/base/enum_text.h"
#include "ccm/wire/watchdog_layout.h"
#include "heartbeat/verdict.h"

namespace hapair::drills {
namespace {

using control::v1::HealthFinding;
using control::v1::PoolStatus;

void add(std::vector<Point>& points, std::string what, bool holds, std::string missing) {
  points.push_back({std::move(what), holds ? std::string() : std::move(missing)});
}

void check_node(const Status& status, std::vector<Point>& points) {
  const std::string& node = status.node();
  const std::string& verdict = status.partner_status().verdict();
  add(points, fmt::format("{} sees {} as alive", node, status.partner()), verdict == heartbeat::Verdict::alive,
      fmt::format("{} sees {} as {}; wait until it is alive, or run hapair status", node, status.partner(),
                  verdict.empty() ? "unknown" : verdict));
  for (const control::v1::InhibitionStatus& forbidden : status.inhibitions()) {
    const std::string& what = forbidden.what();
    if (what == agent::Inhibited::partner_maintenance) continue;  // the partner's own status reports it
    const bool maintenance = what == agent::Inhibited::maintenance;
    add(points, fmt::format("automatic failover is enabled on {}", node), false,
        fmt::format("{} is set on {} ({}); run hapair {}", maintenance ? what : "disable " + what, node,
                    forbidden.reason(), maintenance ? "maintenance off" : "enable " + what));
  }
  add(points, fmt::format("{} needs no operator", node), status.to_do().empty(),
      fmt::format("{} needs an operator first: {}", node, status.to_do()));
}

std::string sentence_of(const HealthFinding& finding) { return finding.text() + "; " + finding.next_step(); }

// Both nodes usually report the same findings. An operator's holds are left to the checks that can name their reasons.
void check_health(const Status& here, const Status& there, std::vector<Point>& points) {
  constexpr const char* kHealthy = "hapair health is ok on both nodes";
  std::set<std::string> seen;
  const bool held = !missing_of(points).empty();
  for (const Status* status : {&here, &there}) {
    for (const HealthFinding& finding : status->health().findings()) {
      if (!agent::awaits_acceptance(finding) && seen.insert(finding.text()).second && !(held && finding.planned()))
        add(points, kHealthy, false, sentence_of(finding));
    }
  }
  if (seen.empty()) add(points, kHealthy, true, "");
}

// If the partner is down, the failure of the command that asks it is only a symptom.
std::string why_silent(const PairView& view) {
  if (!view.here) return view.silence;
  for (const HealthFinding& finding : view.here->health().findings()) {
    if (finding.check() == "partner" && !finding.effect().empty()) return sentence_of(finding);
  }
  return view.silence;
}

const PoolStatus* pool_in(const Status& status, std::string_view name) {
  const auto pool = std::ranges::find(status.pools(), name, &PoolStatus::name);
  return pool == status.pools().end() ? nullptr : &*pool;
}

void observe_pools(const agent::AgentConfig& config, const Status& here, const Status& there,
                   std::vector<Point>& points) {
  for (const agent::PoolConfig& pool : config.pools) {
    const std::string name = pool.name.text();
    const bool own = pool.home.view() == config.pair.node.view();
    const PoolStatus* home = pool_in(own ? here : there, name);
    const PoolStatus* other = pool_in(own ? there : here, name);
    const std::string at_home = home == nullptr ? "unknown" : home->state();
    const std::string elsewhere = other == nullptr ? "not known" : other->state();
    add(points, fmt::format("{} is served by {}, its home", name, pool.home.view()),
        at_home == agent::PoolState::serving && elsewhere == agent::PoolState::elsewhere,
        fmt::format("{} is {} on its home {} and {} on the other node; {}", name, at_home, pool.home.view(), elsewhere,
                    elsewhere == agent::PoolState::serving
                        ? "run hapair giveback there, or wait for the automatic giveback"
                        : "wait until that has finished, or run hapair status"));
  }
}

// Requires `least` remaining automatic fences. If a drill used the last one, a real failure would not be taken over.
void check_fences(const Status& status, std::uint32_t least, std::vector<Point>& points) {
  if (!status.has_fences_left()) return;
  add(points,
      fmt::format("{} can still fence {} automatically{}", status.node(), status.partner(),
                  least > 1 ? " after this drill" : ""),
      status.fences_left() >= least,
      fmt::format("automatic fences left for {} within fencing.limit_within_ms: {}{}; wait, or raise fencing.limit",
                  status.node(), status.fences_left(), least > 1 ? ", and this drill would use one" : ""));
}

bool has_other_way(const agent::AgentConfig& config, bool disk) {
  return std::ranges::any_of(config.pair.networks,
                             [disk](const auto& network) { return !disk || !network.device.empty(); });
}

// The drill must leave one restart unused. hapaird counts restarts since the pool started, and then fails it over.
void check_restarts(const agent::AgentConfig& config, const Status& there, std::vector<Point>& points) {
  const auto partner = config.pair.partner.view();
  const auto pool =
      std::ranges::find_if(config.pools, [partner](const auto& each) { return each.home.view() == partner; });
  const PoolStatus* known = pool == config.pools.end() ? nullptr : pool_in(there, pool->name.view());
  if (known == nullptr) return;
  const agent::ResourceConfig& resource = pool->resources.back();
  const auto status = std::ranges::find(known->resources(), resource.name, &control::v1::ResourceStatus::name);
  const int used = status == known->resources().end() ? 0 : static_cast<int>(status->restarts());
  add(points, fmt::format("{} has restarts left", agent::title_of(*pool, resource)), used + 2 <= resource.restarts,
      fmt::format("{} has failed {} times since {} started, and {} fails the pool over after {}; move the pool to {} "
                  "and back to reset the count",
                  agent::title_of(*pool, resource), used, pool->name.view(), partner, resource.restarts,
                  config.pair.node.view()));
}

void check_takeover(const Fault& fault, const agent::AgentConfig& config, const PairView& view,
                    std::vector<Point>& points) {
  const std::string partner = config.pair.partner.text();
  if (fault.name == "watchdog" && view.there) {
    const control::v1::WatchdogStatus& watchdog = view.there->ccm().watchdog();
    add(points, fmt::format("{} has a hardware watchdog", partner),
        watchdog.state() == ccm::WatchdogState::armed && !watchdog.container(),
        fmt::format("{} has no armed hardware watchdog; see hapair status --verbose there", partner));
  }
  if (fault.name == "power-device") {
    add(points, "there is a power device", std::ranges::any_of(config.fencing.devices, agent::switches_power),
        "fencing.devices has no power device");
  }
  // These also test a device, which needs no pool.
  if (fault.name != "power-off" && fault.name != "watchdog" && fault.name != "power-device") {
    add(points, fmt::format("{} has a pool to take over", partner),
        std::ranges::any_of(config.pools, [&](const auto& pool) { return pool.home.view() == partner; }),
        fmt::format("{0} is not the home of any pool; run the drill on {0} instead", partner));
  }
  if (fault.pools != Pools::taken) return;
  if (view.here) check_fences(*view.here, 2, points);
  add(points, fmt::format("each power device is known to control {}", partner),
      !view.here || std::ranges::none_of(view.here->fence_health(), &control::v1::FenceDeviceStatus::unconfirmed),
      fmt::format("a power device is not known to control {}; first run hapair drill run power-device", partner));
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
  const bool both = view.here && view.there;
  add(points, fmt::format("{} and {} answer", node, partner), both,
      fmt::format("{} does not answer: {}", view.here ? partner : node, why_silent(view)));
  if (!view.here || !view.there) return points;
  const std::string reached = fmt::format("{} of pair {}", view.there->node(), view.there->pair());
  const std::string meant = fmt::format("{} of pair {}", partner, config.pair.pair.view());
  add(points, fmt::format("drills.partner_command reaches {}", partner), reached == meant,
      fmt::format("drills.partner_command reaches {} instead of {}; correct it", reached, meant));
  if (reached != meant) return points;
  check_node(*view.here, points);
  check_node(*view.there, points);
  check_health(*view.here, *view.there, points);
  check_fences(*view.here, 1, points);
  check_fences(*view.there, 1, points);
  observe_pools(config, *view.here, *view.there, points);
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
  if (fault.name == "resource-fail" && view.there) check_restarts(config, *view.there, points);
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
