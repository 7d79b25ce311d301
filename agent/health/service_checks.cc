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
    return findings.warn(Effect::none, {"pool", "", name + " is being probed", "wait a moment", name});
  findings.warn(Effect::none, {"pool", "", name + " is not fully running, and is not started during maintenance",
                               pool.maintenance() ? run_on("", "hapair pool maintenance " + name + " off")
                                                  : run_on(status.node(), "hapair maintenance off"),
                               name});
}

// A partner that answers cancels the lease, unless it cannot store that.
bool awaits_lease(const StatusReply& status, const PoolStatus& pool) {
  return pool.leased() && (status.partner_status().verdict() == heartbeat::Verdict::unreachable ||
                           (pool.has_lease_over_ns() && pool.lease_over_ns() < status.now_ns()));
}

std::string failed_stop(const StatusReply& status, const PoolStatus& pool) {
  if (!pool.storage_holder().empty()) return with_detail(pool.name() + " failed to stop", pool.storage_holder());
  if (status.state_disk() == "unwritable" && std::ranges::all_of(pool.resources(), is_stopped))
    return pool.name() + " has stopped, but is not released, because the state disk is unwritable";
  return with_detail(pool.name() + " failed to stop", failure_cause(pool));
}

void check_service(const StatusReply& status, const PoolStatus& pool, const Service& service, const std::string& to_do,
                   Findings& findings) {
  const std::string& name = pool.name();
  const std::string advice = to_do.empty() ? run_on(status.node(), "hapair why") : to_do;
  const std::string start = run_on("", "hapair pool start " + name);
  switch (service.state) {
    case ServiceState::serving:
    case ServiceState::recovering:
      return;
    case ServiceState::moving:
      return findings.warn(
          Effect::none, {"pool", "", name + (pool.stopped() ? " is stopping" : " is moving"), "wait a moment", name});
    case ServiceState::stopped:
      return findings.warn(Effect::none, {"pool", "", name + " was stopped by an operator", start, name, true});
    case ServiceState::failed:
      if (service.node != status.node())
        return findings.alarm(Effect::none, {"pool", service.node, name + " failed to stop",
                                             run_on(service.node, "hapair health"), name});
      return findings.alarm(Effect::none, {"pool", service.node, failed_stop(status, pool), advice, name});
    case ServiceState::not_served:
      if (pool.maintenance()) return;
      return findings.alarm(Effect::none, {"pool", "", name + " is not served: " + pool.reason(), advice, name});
    case ServiceState::unknown:
      if (held_by_apply(status) && service.node != status.node())
        return findings.alarm(Effect::none,
                              {"pool", "", fmt::format("it is unknown whether {} serves {}", status.partner(), name),
                               kFinishApply, name});
      if (service.node == status.node() && awaits_lease(status, pool))
        return findings.alarm(Effect::none, {"pool", "", name + " waits for the renewal of its lease", advice, name});
      if (service.node == status.node()) return check_probe(status, pool, findings);
      if (pool.stopped())
        return findings.alarm(
            Effect::none,
            {"pool", "", fmt::format("{} is stopped here, but {} may still serve it", name, status.partner()),
             run_on(status.partner(), "hapair pool stop " + name, "if it is up"), name});
      return findings.alarm(Effect::none,
                            {"pool", "", fmt::format("it is unknown whether {} serves {}", status.partner(), name),
                             to_do.empty() ? run_on(status.partner(), "hapair status", "if it is up") : advice, name});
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
    check_service(status, pool, service, i < facts.to_do.size() ? facts.to_do[i] : "", findings);
    ++i;
    if (pool.maintenance() && !pool.stopped())
      findings.alarm(Effect::blocks, {"policy", "", name + " is in maintenance",
                                      run_on("", "hapair pool maintenance " + name + " off"), name, true});
    if (pool.configuration_differs())
      findings.warn(Effect::none, {"configuration", "",
                                   name + " is configured differently on the two nodes, so planned moves are blocked",
                                   apply_right_file(), name});
  }
  if (status.configuration_differs() && std::ranges::none_of(status.pools(), &PoolStatus::configuration_differs))
    findings.warn(Effect::endangers,
                  {"configuration", "", "the two nodes' configurations differ, for example in their lists of pools",
                   apply_right_file()});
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
