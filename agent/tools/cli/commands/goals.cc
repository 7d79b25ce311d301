#include "agent/tools/cli/commands/goals.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstdint>

#include "agent/core/model/inhibition.h"
#include "agent/core/model/model.h"
#include "agent/core/model/moving.h"
#include "agent/core/model/transitions.h"
#include "agent/health/finding.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/join.h"
#include "heartbeat/verdict.h"

namespace hapair::cli {
namespace {

using control::v1::PoolStatus;
using control::v1::StatusReply;

bool is_idle(std::string_view state) {
  return state == agent::PoolState::unsettled || state == agent::PoolState::elsewhere;
}

std::string server_of(const StatusReply& status, const PoolStatus& pool) {
  return pool.state() == agent::PoolState::serving           ? status.node()
         : pool.partner_state() == agent::PoolState::serving ? status.partner()
                                                             : "";
}

std::string pool_summary(const StatusReply& status, const PoolStatus& pool) {
  const std::string server = server_of(status, pool);
  if (!server.empty()) return fmt::format("{} is serving on {}", pool.name(), server);
  return fmt::format("{} is not served ({})", pool.name(), pool.reason());
}

// Why `node` will not serve the pool soon; empty if it may.
std::string obstacle_on(const StatusReply& status, const PoolStatus& pool, const std::string& node) {
  const bool here = node == status.node();
  if (std::ranges::count(status.standby(), node) > 0) return node + " is in standby";
  if (std::ranges::any_of(status.inhibitions(), [](const auto& each) {
        return each.what() == agent::Inhibited::maintenance || each.what() == agent::Inhibited::partner_maintenance;
      }))
    return "a node is in maintenance";
  if (!here && !pool.has_partner_state()) return fmt::format("{} is {}", node, status.partner_status().verdict());
  if (agent::is_moving(here ? pool.state() : pool.partner_state())) return {};
  return (here ? pool.failed_here() : pool.failed_on_partner())
             ? fmt::format("it failed on {0}; see hapair why on {0}", node)
             : "";
}

Judgement judge_pool(const StatusReply& status, const PoolStatus& pool, const std::string& node) {
  const std::string server = server_of(status, pool);
  if (!server.empty() && (node.empty() || server == node)) return Outcome{true, pool_summary(status, pool)};
  std::string obstacle = obstacle_on(status, pool, node.empty() ? status.node() : node);
  if (node.empty() && obstacle_on(status, pool, status.partner()).empty()) obstacle.clear();
  if (pool.state() == agent::PoolState::asking && pool.in_use_on_partner())
    obstacle = "run hapair health on " + status.partner();
  if (pool.partner_state() == agent::PoolState::asking && !pool.storage_holder().empty() && !pool.checking_storage())
    obstacle = "its storage is in use here: " + pool.storage_holder();
  if (pool.stopped() || pool.maintenance()) obstacle = pool.stopped() ? "it is stopped" : "it is in maintenance";
  if (obstacle.empty()) return std::nullopt;
  return Outcome{false, pool_summary(status, pool) + "; " + obstacle};
}

}  // namespace

const PoolStatus* pool_named(const StatusReply& status, const std::string& name) {
  const auto pool = std::ranges::find(status.pools(), name, &PoolStatus::name);
  return pool == status.pools().end() ? nullptr : &*pool;
}

Judgement judge_served(const StatusReply& status, const std::vector<std::string>& pools, const std::string& node) {
  Outcome all{true, ""};
  bool open = false;
  for (const std::string& name : pools) {
    const PoolStatus* pool = pool_named(status, name);
    Judgement one = pool == nullptr ? Outcome{false, name + " was removed"} : judge_pool(status, *pool, node);
    if (one && !one->succeeded) return one;
    open |= !one || !pool->settings_stored();
    if (one) append_item(all.text, one->text);
  }
  return open ? std::nullopt : Judgement(all);
}

Judgement judge_stopped(const StatusReply& status, const std::string& pool) {
  const PoolStatus* found = pool_named(status, pool);
  if (found == nullptr || !found->stopped()) return Outcome{false, pool + " was started or removed meanwhile"};
  if (found->state() == agent::PoolState::failed || found->partner_state() == agent::PoolState::failed)
    return Outcome{false, pool + " failed to stop; hapair keeps trying. See hapair why"};
  // A claim on a silent partner can wait for ever, and nothing runs here meanwhile.
  const bool idle = is_idle(found->state()) || found->state() == agent::PoolState::fencing;
  if (!found->settings_stored() || !idle || found->checking_storage()) return std::nullopt;
  for (const auto& finding : status.health().findings()) {
    if (finding.check() == "stray" && (finding.pool().empty() || finding.pool() == pool))
      return Outcome{false, "hapair has stopped " + pool + ", but " + finding.text()};
  }
  if (found->has_partner_state())
    return is_idle(found->partner_state()) ? Judgement({true, pool + " is stopped on both nodes"}) : std::nullopt;
  const bool certain = !found->may_run_on_partner();
  if (const std::string& evidence = status.partner_status().life_evidence(); !certain && !evidence.empty())
    return Outcome{false, fmt::format("{} is stopped here, but {} {} and may be running it; repair the links", pool,
                                      status.partner(), evidence)};
  return Outcome{
      certain,
      fmt::format("{} is stopped here, but {} is {} and {}", pool, status.partner(), status.partner_status().verdict(),
                  certain ? "learns of it when it returns"
                          : "may be running it. If it is powered off, run: hapair confirm-down " + status.partner())};
}

Judgement judge_standby(const StatusReply& status, const std::string& node, bool on) {
  if ((std::ranges::count(status.standby(), node) > 0) != on)
    return Outcome{false, "the standby setting was changed meanwhile"};
  if (!status.standby_stored()) return std::nullopt;
  std::vector<std::string> pools;
  for (const PoolStatus& pool : status.pools()) {
    if (on && pool.configuration_differs() && server_of(status, pool) == node)
      return Outcome{false, pool.name() + " stays on " + node + ", because the nodes configure it differently"};
    for (const auto& finding : status.health().findings()) {
      if (on && server_of(status, pool) == node && finding.pool() == pool.name() && finding.check() == "pool" &&
          finding.node() != node && finding.effect() == agent::Effect::blocks)
        return Outcome{false, pool.name() + " stays on " + node + ", because " + finding.text()};
    }
    const bool left_alone = pool.maintenance() && (!on || server_of(status, pool) != node);
    const bool stopped =
        pool.stopped() && is_idle(pool.state()) && (!pool.has_partner_state() || is_idle(pool.partner_state()));
    if (!stopped && !left_alone) pools.push_back(pool.name());
  }
  Judgement served = judge_served(status, pools, !on ? "" : node == status.node() ? status.partner() : status.node());
  if (served && served->text.empty()) served->text = "no pool had to move";
  return served;
}

Judgement judge_returned(const StatusReply& status, const std::string& node) {
  Judgement served = judge_standby(status, node, false);
  const bool givebacks_held = std::ranges::any_of(status.health().holds(), [&node](const control::v1::Hold& hold) {
    return hold.kind() == "maintenance" || (hold.kind() == "no-giveback" && hold.subject() != node);
  });
  if (!served || !served->succeeded || givebacks_held) return served;
  std::vector<std::string> pools;
  for (const PoolStatus& pool : status.pools()) {
    if ((pool.pinned_to().empty() ? pool.home() : pool.pinned_to()) == node && !pool.stopped() && !pool.maintenance())
      pools.push_back(pool.name());
  }
  const Judgement returned = judge_served(status, pools, node);
  return returned && returned->succeeded ? served : returned;
}

Judgement judge_stored(const StatusReply& status, const std::string& pool) {
  const PoolStatus* found = pool_named(status, pool);
  if (found == nullptr) return Outcome{false, pool + " was removed"};
  if (!found->settings_stored()) return std::nullopt;
  return Outcome{true, found->has_partner_state() ? "both nodes have stored the setting"
                                                  : "the partner gets the setting when it returns"};
}

bool is_final(const StatusReply& status, const Outcome& outcome) {
  constexpr std::int64_t kPauseNs = 4'000'000'000;
  const control::v1::PartnerStatus& partner = status.partner_status();
  return outcome.succeeded || partner.verdict() == heartbeat::Verdict::alive ||
         status.now_ns() - partner.since_ns() > kPauseNs;
}

bool anything_moves(const StatusReply& status) {
  return std::ranges::any_of(status.pools(), [](const PoolStatus& pool) {
    return agent::is_moving(pool.state()) || agent::is_moving(pool.partner_state()) ||
           std::ranges::any_of(pool.resources(), [](const auto& resource) {
             return resource.busy() == agent::ResourceAction::start || resource.busy() == agent::ResourceAction::stop;
           });
  });
}

std::string summary_of(const StatusReply& status) {
  std::string text;
  for (const PoolStatus& pool : status.pools()) append_item(text, pool_summary(status, pool));
  return text;
}

}  // namespace hapair::cli
