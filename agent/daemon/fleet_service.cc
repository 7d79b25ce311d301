#include "agent/daemon/fleet_service.h"

#include <utility>

namespace hapair::agent {

namespace {

void describe_row(const FleetRow& row, control::v1::FleetNode& out) {
  const FleetReport& report = row.report;
  out.set_pair(report.pair.text());
  out.set_node(report.node.text());
  out.set_partner(report.partner.text());
  out.set_state(report.state);
  out.set_partner_seen(report.partner_seen);
  for (const FleetPool& pool : report.pools) {
    control::v1::FleetPool& of = *out.add_pools();
    of.set_name(pool.name.text());
    of.set_state(pool.state);
    of.set_owner(pool.owner.text());
    of.set_epoch(pool.epoch.value());
  }
  out.set_as_of_ns(ns_of(row.as_of));
  out.set_lost(row.lost_since.has_value());
  if (row.lost_since) out.set_lost_since_ns(ns_of(*row.lost_since));
  out.set_conflict(row.conflict);
  out.set_corosync_node(row.from.node_id);
}

}  // namespace

void FleetService::start(const LogEvent& log_event) {
  if (!config_.corosync.fleet) return;
  if (!Fleet::is_built()) {
    log_event(Severity::warning, "fleet-left-out",
              "corosync.fleet is true, but this hapaird was built without Corosync's libraries; install libcpg-dev and "
              "libcmap-dev and rebuild it");
    return;
  }
  fleet_ = std::make_unique<Fleet>(config_.corosync.group);
}

void FleetService::publish() {
  if (!fleet_) return;
  FleetReport report{.pair = config_.pair.pair,
                     .node = config_.pair.node,
                     .partner = config_.pair.partner,
                     .state = std::string(text_of(engine_.node_state())),
                     .partner_seen = std::string(heartbeat::text_of(engine_.assessment().verdict)),
                     .pools = {}};
  for (PoolIndex i = 0; i < config_.pools.size(); ++i) {
    const PoolReport pool = engine_.pool_report(i);
    report.pools.push_back({config_.pools[i].name, pool.owner, std::string(text_of(pool.state)), pool.epoch});
  }
  fleet_->publish(std::move(report), clock_.now());
}

control::v1::FleetReply FleetService::describe() {
  control::v1::FleetReply reply;
  const Instant now = clock_.now();
  reply.set_pair(config_.pair.pair.text());
  reply.set_node(config_.pair.node.text());
  reply.set_now_ns(ns_of(now));
  reply.set_built(Fleet::is_built());
  reply.set_on(config_.corosync.fleet);
  reply.set_group(config_.corosync.group);
  if (!fleet_) {
    reply.set_problem(Fleet::is_built()
                          ? "the fleet view is off; set corosync.fleet to true and restart hapaird"
                          : "the fleet view is unavailable, because this hapair was built without libcpg and libcmap");
    return reply;
  }
  const FleetView view = fleet_->view(now);
  reply.set_connected(view.connected);
  reply.set_since_ns(ns_of(view.since));
  reply.set_problem(view.problem);
  reply.set_keys_problem(view.keys_problem);
  reply.set_members(static_cast<std::uint32_t>(view.members));
  for (const FleetRow& row : view.rows) describe_row(row, *reply.add_nodes());
  // While this node is disconnected every row is lost, so report only the connection problem.
  if (view.connected) {
    for (std::string& sentence : fleet_attention(view.rows, now)) reply.add_attention(std::move(sentence));
  }
  for (std::size_t kind = 0; kind < view.refused.size(); ++kind) {
    if (view.refused.at(kind) == 0) continue;
    (*reply.mutable_refused())[std::string(text_of(static_cast<FleetRefusal>(kind)))] = view.refused.at(kind);
  }
  return reply;
}

}  // namespace hapair::agent
