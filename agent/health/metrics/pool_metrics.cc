#include <algorithm>

#include "agent/config/policy_config.h"
#include "agent/core/model/service_state.h"
#include "agent/core/model/transitions.h"
#include "agent/core/ownership/permit.h"
#include "agent/core/pool/pool_sequence.h"
#include "agent/health/metrics/metrics.h"
#include "ccm/base/enum_text.h"

namespace hapair::metrics {
namespace {

using control::v1::PoolStatus;
using control::v1::StatusReply;
using prometheus::MetricType;

constexpr Metric kPoolState{"hapair_pool_state", "The pool's state on this node, as in hapair status -v."};
constexpr Metric kServiceState{"hapair_pool_service_state",
                               "The pool's state for its clients, on whichever node it runs."};
constexpr Metric kPoolClients{"hapair_pool_clients", "Hosts that are connected to the pool; absent if unknown."};
constexpr Metric kUsedBytes{"hapair_pool_used_bytes",
                            "Used space of the pool's ZFS pool or fullest file system; absent if unknown."};
constexpr Metric kFreeBytes{"hapair_pool_free_bytes", "Free space of the same; absent if unknown."};
constexpr Metric kOwner{"hapair_pool_owner", "The pool's owner, as known to this node."};
constexpr Metric kAway{"hapair_pool_away_from_home",
                       "Whether this node serves a pool whose home is the partner, and which is not pinned here."};
constexpr Metric kEpoch{"hapair_pool_epoch", "The pool's ownership epoch, which rises with each change of owner."};
constexpr Metric kFailed{"hapair_pool_failed_here", "Whether the pool has failed on this node."};
constexpr Metric kStopped{"hapair_pool_stopped", "Whether an operator has stopped the pool."};
constexpr Metric kLeased{"hapair_pool_leased", "Whether the pool runs here under a lease."};
constexpr Metric kLeaseLeft{"hapair_pool_lease_left_seconds", "Time until that lease expires unless it is renewed."};
constexpr Metric kArmed{"hapair_pool_partner_lease_armed",
                        "Whether this node may take the pool over when the partner's lease expires."};
constexpr Metric kPermits{"hapair_permits_total", "Times this node was authorized to start the pool, by kind of proof.",
                          MetricType::Counter};
constexpr Metric kFailover{
    "hapair_pool_last_failover_timestamp_seconds",
    "When this node last took the pool over from a failed partner; absent if never. Kept across restarts."};
constexpr Metric kResource{"hapair_resource_state", "The state of each resource on this node."};
constexpr Metric kRestarts{"hapair_resource_restarts", "Recent restarts of the resource; the count expires."};
constexpr Metric kStray{"hapair_pool_stray_resources", "Resources that run on this node although the pool does not."};
constexpr Metric kClientNetwork{"hapair_pool_client_network_down",
                                "Whether a link or ping target of the pool is down on this node."};
constexpr Metric kCopyState{"hapair_pool_copy_state", "The state of this node's copy of a replicated pool."};
constexpr Metric kCopyLinked{"hapair_pool_replication_linked", "Whether the pool's replication link is up."};
constexpr Metric kWritesHeld{"hapair_pool_writes_held",
                             "Whether writes wait until the partner's copy can no longer be served."};
constexpr Metric kResync{"hapair_pool_resync_ratio",
                         "The progress of a resynchronization, from 0 to 1; absent without one."};

void show_replication(const PoolStatus& pool, const Labels& of_pool, Exposition& page) {
  if (!pool.has_replication()) return;
  const control::v1::Replication& shown = pool.replication();
  page.add_states(kCopyState, of_pool, "state", {"unknown", "absent", "stale", "current", "sole"}, shown.copy());
  page.add(kCopyLinked, of_pool, shown.linked() ? 1 : 0);
  page.add(kWritesHeld, of_pool, shown.writes_held() ? 1 : 0);
  if (shown.has_resync_percent()) page.add(kResync, of_pool, shown.resync_percent() / 100);
}

void show_leases(const StatusReply& status, const PoolStatus& pool, const Labels& of_pool, Exposition& page) {
  if (status.arbiter() != agent::ArbiterKind::mailbox && status.arbiter() != agent::ArbiterKind::corosync) return;
  page.add(kLeased, of_pool, pool.leased() ? 1 : 0);
  page.add(kArmed, of_pool, pool.armed() ? 1 : 0);
  if (!pool.has_lease_over_ns()) return;
  page.add(kLeaseLeft, of_pool, seconds_of_ns(static_cast<double>(pool.lease_over_ns() - status.now_ns())));
}

void show_tally(const StatusReply& status, const Labels& of_pool, const std::string& name, Exposition& page) {
  control::v1::PoolTally tally;
  for (const control::v1::PoolTally& each : status.tally().pools()) {
    if (each.pool() == name) tally = each;
  }
  page.add_counts(kPermits, of_pool, "permit", label_values(agent::PermitKind::expired), tally.permits());
  if (tally.failover_wall_us() == 0) return;
  page.add(kFailover, of_pool, static_cast<double>(tally.failover_wall_us()) / 1e6);
}

void show_resources(const PoolStatus& pool, Exposition& page) {
  for (const control::v1::ResourceStatus& resource : pool.resources()) {
    const Labels labels{{"pool", pool.name()}, {"resource", resource.name()}};
    page.add_states(kResource, labels, "state", label_values(agent::ResourceState::failed), resource.state());
    page.add(kRestarts, labels, resource.restarts());
  }
}

}  // namespace

void show_pools(const StatusReply& status, Exposition& page) {
  for (const control::v1::PoolSummary& pool : status.health().pools()) {
    page.add_states(kServiceState, {{"pool", pool.name()}}, "state", label_values(agent::ServiceState::unknown),
                    pool.state());
    if (pool.has_clients()) page.add(kPoolClients, {{"pool", pool.name()}}, pool.clients());
    if (!pool.has_free_bytes()) continue;
    page.add(kUsedBytes, {{"pool", pool.name()}}, static_cast<double>(pool.used_bytes()));
    page.add(kFreeBytes, {{"pool", pool.name()}}, static_cast<double>(pool.free_bytes()));
  }
  for (const PoolStatus& pool : status.pools()) {
    const Labels of_pool{{"pool", pool.name()}};
    const bool serving = pool.state() == text_of(agent::PoolState::serving);
    page.add_states(kPoolState, of_pool, "state", label_values(agent::PoolState::failed), pool.state());
    page.add_states(kOwner, of_pool, "owner", {status.node(), status.partner()}, pool.owner());
    page.add(kAway, of_pool, serving && pool.home() != status.node() && pool.pinned_to() != status.node() ? 1 : 0);
    page.add(kEpoch, of_pool, static_cast<double>(pool.epoch()));
    page.add(kFailed, of_pool, pool.failed_here() ? 1 : 0);
    page.add(kStopped, of_pool, pool.stopped() ? 1 : 0);
    page.add(kStray, of_pool,
             static_cast<double>(std::ranges::count_if(pool.resources(), &control::v1::ResourceStatus::stray)));
    page.add(kClientNetwork, of_pool, pool.network_problem().empty() ? 0 : 1);
    show_leases(status, pool, of_pool, page);
    show_replication(pool, of_pool, page);
    show_tally(status, of_pool, pool.name(), page);
    show_resources(pool, page);
  }
}

}  // namespace hapair::metrics
