#include "agent/health/service_checks.h"

#include <fmt/core.h>
#include <algorithm>
#include <array>
#include "agent/core/model/inhibition.h"
#include "agent/core/model/service_state.h"
#include "agent/core/model/transitions.h"
#include "agent/core/pool/pool_sequence.h"
#include "agent/health/hold_list.h"
#include "agent/health/replication_checks.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/join.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {
namespace {

using control::v1::PoolStatus;
using control::v1::PoolSummary;
using control::v1::StatusReply;

struct Service {
  ServiceState state;
  std::string node{};
};

Service service_of(const StatusReply& status, const PoolStatus& pool, const Findings& findings) {
  const auto node_in = [&](auto... states) -> std::string {
    return ((pool.state() == states) || ...)           ? status.node()
           : ((pool.partner_state() == states) || ...) ? status.partner()
                                                       : "";
  };
  if (std::string node = node_in(PoolState::failed); !node.empty()) return {ServiceState::failed, std::move(node)};
  if (std::string node = node_in(PoolState::serving); !node.empty()) {
    const bool recovers = std::ranges::any_of(findings.all(), [&pool](const auto& finding) {
      return finding.check() == "recovery" && finding.pool() == pool.name();
    });
    return {recovers ? ServiceState::recovering : ServiceState::serving, std::move(node)};
  }
  std::string moving = node_in(PoolState::acquiring, PoolState::starting, PoolState::stopping, PoolState::releasing);
  if (!moving.empty() && (pool.stopped() || (!pool.failed_here() && !pool.failed_on_partner())))
    return {ServiceState::moving, std::move(moving)};
  if (pool.state() == PoolState::probing && pool.may_be_held() && !pool.failed_here())
    return {ServiceState::unknown, status.node()};
  if (pool.may_run_on_partner() && moving.empty())
    return {ServiceState::unknown, pool.owner() == status.partner() ? status.partner() : ""};
  return {pool.stopped() ? ServiceState::stopped : ServiceState::not_served};
}

bool is_stopped(const control::v1::ResourceStatus& resource) { return resource.state() == ResourceState::stopped; }

void check_probe(const StatusReply& status, const PoolStatus& pool, Findings& findings) {
  const std::string& name = pool.name();
  const auto is_maintenance = [](const auto& each) { return each.what() == Inhibited::maintenance; };
  const bool in_maintenance = pool.maintenance() || std::ranges::any_of(status.inhibitions(), is_maintenance);
  if (!in_maintenance || std::ranges::none_of(pool.resources(), is_stopped))
    return findings.add("pool-probing", status.node(), {.pool = name});
  const std::string release = pool.maintenance() ? run_on("", "hapair pool maintenance " + name + " off")
                                                 : run_on(status.node(), "hapair maintenance off");
  findings.add("pool-not-running", status.node(), {.pool = name, .advice = {release}});
}

// A partner that answers cancels the lease, unless it cannot store that.
bool awaits_lease(const StatusReply& status, const PoolStatus& pool) {
  return pool.leased() && (status.partner_status().verdict() == heartbeat::Verdict::unreachable ||
                           (pool.has_lease_over_ns() && pool.lease_over_ns() < status.now_ns()));
}

void check_failed_stop(const StatusReply& status, const PoolStatus& pool, const Advice& advice, Findings& findings) {
  const std::string& holder = pool.storage_holder();
  if (holder.empty() && status.state_disk() == "unwritable" && std::ranges::all_of(pool.resources(), is_stopped))
    return findings.add("release-failed", status.node(), {.pool = pool.name(), .advice = advice});
  findings.add("stop-failed", status.node(),
               {.pool = pool.name(), .detail = holder.empty() ? failure_cause(pool) : holder, .advice = advice});
}

void check_service(const StatusReply& status, const PoolStatus& pool, const Service& service, const Advice& to_do,
                   Findings& findings) {
  const std::string& name = pool.name();
  const std::string& node = status.node();
  const Advice advice = to_do.text.empty() ? Advice{run_on(node, "hapair why")} : to_do;
  switch (service.state) {
    case ServiceState::serving:
    case ServiceState::recovering:
      return;
    case ServiceState::moving:
      return findings.add("pool-moving", node, {.pool = name, .detail = pool.stopped() ? "stopping" : "moving"});
    case ServiceState::stopped:
      return findings.add("pool-stopped", node, {.pool = name});
    case ServiceState::failed:
      if (service.node == node) return check_failed_stop(status, pool, advice, findings);
      return findings.add("stop-failed", service.node,
                          {.pool = name, .advice = {run_on(service.node, "hapair health")}});
    case ServiceState::not_served:
      if (pool.maintenance()) return;
      return findings.add("pool-not-served", node, {.pool = name, .detail = pool.reason(), .advice = advice});
    case ServiceState::unknown:
      if (service.node == node && awaits_lease(status, pool))
        return findings.add("pool-awaits-lease", node, {.pool = name, .advice = advice});
      if (service.node == node) return check_probe(status, pool, findings);
      if (held_by_apply(status))
        return findings.add("pool-unknown", node, {.pool = name, .advice = {kFinishApply, true}});
      if (pool.stopped()) return findings.add("pool-may-run", node, {.pool = name});
      const Advice ask_partner{run_on(status.partner(), "hapair status", "if it is up")};
      return findings.add("pool-unknown", node, {.pool = name, .advice = to_do.text.empty() ? ask_partner : to_do});
  }
}

void add_space(const HealthFacts& facts, bool served_here, PoolSummary& summary) {
  const auto add = [&summary](const control::v1::PoolSpace& space) {
    if (space.pool() != summary.name()) return;
    summary.set_used_bytes(space.used_bytes());
    summary.set_free_bytes(space.free_bytes());
  };
  if (served_here) {
    std::ranges::for_each(facts.local.spaces, add, &LocalFacts::PoolSpace::space);
  } else {
    std::ranges::for_each(facts.partner_report.spaces(), add);
  }
}

}  // namespace

void check_services(const StatusReply& status, const HealthFacts& facts, Findings& findings,
                    control::v1::Health& health) {
  for (std::size_t i = 0; const PoolStatus& pool : status.pools()) {
    const std::string& name = pool.name();
    const Service service = service_of(status, pool, findings);
    PoolSummary& summary = *health.add_pools();
    if (i < facts.services.size()) summary = facts.services[i];
    summary.set_name(name);
    summary.set_home(pool.home());
    summary.set_replication(replication_summary(pool));
    summary.set_node(service.node);
    summary.set_state(std::string(text_of(service.state)));
    if (service.state != ServiceState::serving) summary.clear_clients();
    if (service.state == ServiceState::serving) add_space(facts, service.node == status.node(), summary);
    check_service(status, pool, service, i < facts.to_do.size() ? facts.to_do[i] : Advice(), findings);
    ++i;
    if (pool.maintenance() && !pool.stopped()) findings.add("pool-maintenance", status.node(), {.pool = name});
    if (pool.configuration_differs()) findings.add("pool-differs", status.node(), {.pool = name});
  }
  if (status.configuration_differs() && std::ranges::none_of(status.pools(), &PoolStatus::configuration_differs))
    findings.add("configurations-differ", status.node());
}

std::string service_sentence(const control::v1::Health& health) {
  constexpr auto kPhrases =
      std::to_array<std::pair<ServiceState, const char*>>({{ServiceState::not_served, "not served"},
                                                           {ServiceState::failed, "unable to stop"},
                                                           {ServiceState::recovering, "recovering"},
                                                           {ServiceState::moving, "moving"}});
  constexpr std::size_t kMostNamed = 3;
  for (const auto& [state, phrase] : kPhrases) {
    std::vector<std::string> names;
    for (const PoolSummary& pool : health.pools()) {
      if (pool.state() == state) names.push_back(pool.name());
    }
    if (names.empty()) continue;
    return fmt::format("{} {} {}", names.size() > kMostNamed ? fmt::format("{} pools", names.size()) : joined(names),
                       names.size() == 1 ? "is" : "are", phrase);
  }
  return {};
}

}  // namespace hapair::agent
