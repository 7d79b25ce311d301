#include "agent/daemon/engine_config.h"

#include <algorithm>
#include <utility>

#include "agent/base/os/process.h"
#include "agent/config/config_hash.h"
#include "agent/config/fence_config.h"
#include "agent/config/gate_cover.h"
#include "agent/config/limits.h"
#include "agent/types/drbd/drbd_config.h"
#include "agent/types/pool_usages.h"
#include "agent/types/resource_type.h"
#include "agent/types/storage_sources.h"
#include "ccm/base/field_hash.h"

namespace hapair::agent {
namespace {

LeaseArbiter lease_arbiter_of(ArbiterKind arbiter) {
  switch (arbiter) {
    case ArbiterKind::mailbox:
      return LeaseArbiter::mailbox;
    case ArbiterKind::corosync:
      return LeaseArbiter::quorum;
    case ArbiterKind::none:
    case ArbiterKind::pacemaker:
      return LeaseArbiter::none;
  }
  return LeaseArbiter::none;
}

FenceTargets fence_targets_of(const FencingConfig& fencing) {
  FenceTargets targets{};
  std::size_t count = 0;
  for (const FenceDeviceConfig& device : fencing.devices) {
    if (const std::uint32_t digest = target_digest(device); digest != 0 && count < targets.size())
      targets.at(count++) = digest;
  }
  return targets;
}

std::uint64_t digest_of_sources(const std::vector<StorageSource>& sources) {
  FieldHash hash;
  for (const StorageSource& source : sources) {
    hash.add_number(source.key());
    hash.add(source.mount_point);
    hash.add(source.detail);
  }
  return hash.value();
}

ResourceRole role_of(const ResourceConfig& resource) {
  if (resource.kind == ResourceKind::reservation) return ResourceRole::reservation;
  const bool address = std::ranges::count(usages_of(resource), Usage::Kind::address, &Usage::kind) > 0;
  return address ? ResourceRole::address : ResourceRole::other;
}

}  // namespace

EngineConfig engine_config(const AgentConfig& config, std::uint64_t run_id, std::uint64_t first_decision) {
  EngineConfig out;
  out.self = config.pair.node;
  out.partner = config.pair.partner;
  for (const PoolConfig& pool : config.pools) {
    PoolPlan plan{pool.name, pool.home, {}, {}, {}};
    plan.limits = pool.limits;
    plan.digest = pool_digest(pool);
    plan.usage_digest = usage_digest(pool);
    plan.full_digests = full_digests(pool);
    plan.has_storage = has_usages(pool);
    const std::vector<StorageSource> sources = storage_sources(pool);
    plan.storage = storage_names(sources);
    plan.storage_digest = digest_of_sources(sources);
    plan.replicated = drbd_of(pool).has_value();
    plan.on_stop_failure = pool.on_stop_failure;
    plan.reserves_disks = std::ranges::count(pool.resources, ResourceKind::reservation, &ResourceConfig::kind) > 0;
    for (const VetoConfig& veto : pool.vetoes) {
      plan.vetoes.push_back(veto.name);
      plan.vetoes_time += veto.timeout + kKillAfter + kGiveUpAfter;
    }
    const bool bypasses_gate = !gate_bypass(pool).empty();
    for (const ResourceConfig& resource : pool.resources) {
      plan.resources.push_back({.name = resource.name,
                                .type = resource.type,
                                .after = resource.after,
                                .start_timeout = resource.start_timeout,
                                .stop_timeout = resource.stop_timeout,
                                .monitor_timeout = resource.monitor_timeout,
                                .monitor_interval = resource.monitor_interval,
                                .on_failure = resource.on_failure,
                                .restarts = resource.restarts,
                                .definition = definition_hash(without_live_parameters(resource)),
                                .role = role_of(resource),
                                .live_settings = definition_hash(resource),
                                .storage = storage_names(pool, resource, sources),
                                .bypasses_gate = bypasses_gate});
      plan.may_reset_node |= !resource.storage.empty();
    }
    out.pools.push_back(std::move(plan));
  }
  out.policy = {.automatic_takeover = config.takeover.automatic,
                .takeover_hold = config.takeover.hold,
                .agent_silent = config.takeover.agent_silent,
                .ccm_silent = config.takeover.ccm_silent,
                .storage_stalled = config.takeover.storage_stalled,
                .reboot_silent = config.takeover.reboot_silent,
                .fence_attempts = config.fencing.attempts,
                .fence_limit = config.fencing.limit,
                .fence_window = config.fencing.limit_within,
                .fence_retry = config.fencing.retry,
                .beats_end = beats_end(config),
                .automatic_giveback = config.giveback.automatic,
                .giveback_stable = config.giveback.stable,
                .giveback_bound = config.giveback.bound,
                .giveback_limit = config.giveback.limit,
                .giveback_window = config.giveback.limit_within,
                .hand_over_at_shutdown = config.hand_over_at_shutdown,
                .fences = !config.fencing.devices.empty(),
                .cluster_decides = config.arbiter == ArbiterKind::pacemaker,
                .lease_arbiter = lease_arbiter_of(config.arbiter),
                .lease = config.lease.duration,
                .lease_stop = config.lease.stop,
                .watchdog_timeout = config.pair.watchdog ? config.pair.watchdog->timeout : Duration{},
                .silence = config.takeover.silence,
                .fence_delay = split_times(config.fencing).delay,
                .fence_acting = split_times(config.fencing).acting,
                .queries_power = std::ranges::count(config.fencing.devices, StatusMeaning::power, proof_of) > 0,
                .fence_targets = fence_targets_of(config.fencing),
                .has_mailbox = !deciding_disks(config.pair).empty(),
                .fences_disks = std::ranges::count(config.fencing.devices, StatusMeaning::reservation, proof_of) > 0};
  if (out.policy.cluster_decides) {
    out.policy.automatic_takeover = out.policy.automatic_giveback = out.policy.hand_over_at_shutdown = false;
    out.policy.fences = false;
    out.policy.asks_for_fences = config.pacemaker.request_fence;
    out.policy.checks_membership = config.pacemaker.look_at_once;
  }
  out.shared_config_hash = shared_config_hash(config);
  out.run_id = run_id;
  out.first_decision = first_decision;
  return out;
}

}  // namespace hapair::agent
