#include "agent/daemon/conflict_guard.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include "agent/types/pool_usages.h"

namespace hapair::agent {
namespace {

// A start searches for conflicts again, as its device may be new. Only a very large pool reuses a search this recent.
constexpr Duration kReusedSearch = std::chrono::seconds(1);
constexpr std::size_t kLargePoolResources = 50;

// Its conflicts depend only on the configuration.
bool is_plain_name(const Usage& usage) {
  return usage.kind == Usage::Kind::address || usage.kind == Usage::Kind::network_namespace;
}

}  // namespace

ConflictGuard::ConflictGuard(const AgentConfig& config, UsageRecords& records, MayRunOnPartner may_run_on_partner)
    : config_(config), records_(records), may_run_on_partner_(std::move(may_run_on_partner)) {}

void ConflictGuard::refresh(Instant now, Resolver& resolver) {
  take(now, find_conflicts(users_in(config_.pair, config_.pools), resolver));
}

void ConflictGuard::take(Instant began, std::vector<Conflict> conflicts) {
  if (began < refreshed_at_) return;
  conflicts_ = std::move(conflicts);
  refreshed_at_ = began;
}

bool ConflictGuard::started(const Conflict::User& user) {
  return user.resource && records_.has(config_.pools[user.resource->pool].name, user.usage);
}

bool ConflictGuard::forbids_start(const Conflict& conflict, ResourceId id) {
  if (conflict.later.resource == id) return !conflict.node_local || started(conflict.earlier);
  if (conflict.earlier.resource != id || !conflict.later.resource) return false;
  return started(conflict.later) || (!conflict.node_local && may_run_on_partner_(conflict.later.resource->pool));
}

std::optional<ActionResult> ConflictGuard::intercept(Instant now, ResourceId id, ResourceAction action,
                                                     Resolver& resolver) {
  const PoolConfig& pool = config_.pools[id.pool];
  const ResourceConfig& resource = pool.resources[id.resource];
  const Usages usages = action == ResourceAction::start ? all_usages_of(resource) : usages_of(resource);
  if (usages.empty()) return std::nullopt;
  if (action == ResourceAction::start) {
    const bool reused = pool.resources.size() > kLargePoolResources && now - refreshed_at_ < kReusedSearch;
    if (!reused && !std::ranges::all_of(usages, is_plain_name)) refresh(now, resolver);
    const auto found = std::ranges::find_if(conflicts_, [&](const Conflict& each) { return forbids_start(each, id); });
    if (found == conflicts_.end()) return std::nullopt;
    return ActionResult{.outcome = ActionOutcome::failed, .reason = "hapair refused the start: " + found->text};
  }
  const bool own = std::ranges::any_of(usages, [&](const Usage& usage) { return records_.has(pool.name, usage); });
  if (own || std::ranges::none_of(usages, [&](const Usage& usage) { return is_foreign(id.pool, usage); }))
    return std::nullopt;
  const bool stop = action == ResourceAction::stop;
  return ActionResult{.outcome = stop ? ActionOutcome::succeeded : ActionOutcome::not_running, .reason = {}};
}

bool ConflictGuard::is_foreign(PoolIndex pool, const Usage& usage) {
  const auto is_this = [&](const Conflict::User& user) {
    return user.resource && user.resource->pool == pool && user.usage == usage;
  };
  // A replica holds its disk on both nodes.
  const auto holds = [this](const Conflict::User& user) {
    return user.usage.kind == Usage::Kind::replica || started(user);
  };
  return std::ranges::any_of(conflicts_, [&](const Conflict& conflict) {
    if (is_this(conflict.earlier)) return holds(conflict.later) && !started(conflict.earlier);
    return is_this(conflict.later) &&
           (!conflict.earlier.resource || (holds(conflict.earlier) && !started(conflict.later)));
  });
}

}  // namespace hapair::agent
