#include "agent/daemon/replication_service.h"

#include <algorithm>
#include <chrono>
#include <string>

namespace hapair::agent {
namespace {

constexpr Duration kCopyPoll = std::chrono::milliseconds(500);
constexpr Duration kHandlerPoll = std::chrono::milliseconds(10);

}  // namespace

ReplicationService::ReplicationService(sd_event* loop, const Clock& clock, ProcessRunner& runner,
                                       const AgentConfig& config, const Engine& engine, const DrbdResource::Step& step)
    : loop_(loop), clock_(clock), engine_(engine), events_(loop, [this] { refresh(); }) {
  for (PoolIndex i = 0; i < config.pools.size(); ++i) {
    if (const auto drbd = drbd_of(config.pools[i])) resources_.try_emplace(i, runner, i, *drbd, step);
  }
}

void ReplicationService::start() {
  if (resources_.empty()) return;
  next_poll_ = call_at(
      loop_, clock_.now(),
      [](sd_event_source*, std::uint64_t, void* self) {
        static_cast<ReplicationService*>(self)->poll();
        return 0;
      },
      this);
  poll();
}

void ReplicationService::poll() {
  if (events_.start()) {
    for (auto& [pool, resource] : resources_) resource.on_events_missed();
  }
  refresh();
}

void ReplicationService::refresh() {
  for (const DrbdEvent& event : events_.drain()) {
    for (auto& [pool, resource] : resources_) resource.on_event(event);
  }
  const std::string kernel = read_proc_drbd();
  Duration pause = kCopyPoll;
  for (auto& [pool, resource] : resources_) {
    const PoolReport report = engine_.pool_report(pool);
    resource.refresh(clock_.now(), kernel, report.partner_copy_doubted ? CopyState::unknown : report.partner_copy,
                     report.maintenance || engine_.node_state() == NodeState::maintenance);
    if (resource.expects_call()) pause = kHandlerPoll;
  }
  call_again_at(next_poll_, clock_.now() + pause);
}

bool ReplicationService::holds_writes() const {
  return std::ranges::any_of(resources_, [](const auto& each) { return each.second.state().suspended; });
}

void ReplicationService::describe(control::v1::StatusReply& status, const control::v1::NodeReport& partners) const {
  for (const auto& [pool, resource] : resources_) {
    const PoolReport report = engine_.pool_report(pool);
    control::v1::Replication& shown = *status.mutable_pools(static_cast<int>(pool))->mutable_replication();
    shown.set_device(resource.config().device());
    shown.set_copy(std::string(text_of(report.copy)));
    if (report.partner_state) shown.set_partner_copy(std::string(text_of(report.partner_copy)));
    shown.set_eligible(report.copy_eligible);
    shown.set_witnessed(report.witnessed);
    shown.set_linked(resource.state().linked);
    shown.set_writes_held(report.writes_held || resource.state().suspended);
    shown.set_split_brain(resource.split_brain());
    if (resource.state().resync_percent) shown.set_resync_percent(*resource.state().resync_percent);
    shown.set_problem(resource.problem());
    shown.set_connecting(resource.connecting());
    shown.set_unsupported(!resource.state().other_version.empty());
    shown.set_size_bytes(drbd_size_bytes(resource.config().minor));
    for (const control::v1::CopySize& copy : partners.copies()) {
      if (copy.pool() == status.pools(static_cast<int>(pool)).name()) shown.set_partner_size_bytes(copy.bytes());
    }
  }
}

}  // namespace hapair::agent
