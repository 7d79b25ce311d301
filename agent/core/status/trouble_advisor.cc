#include "agent/core/status/trouble_advisor.h"

#include <fmt/core.h>

#include <string>
#include <string_view>

#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"

namespace hapair::agent {

TroubleAdvisor::TroubleAdvisor(const EngineConfig& config, const OwnershipStore& store, const Evacuation& evacuation,
                               const PartnerTracker& partner, const Pools& pools, const Placement& placement,
                               const NodeStatus& status)
    : config_(config),
      store_(store),
      evacuation_(evacuation),
      partner_(partner),
      pools_(pools),
      placement_(placement),
      status_(status) {}

NodeReason TroubleAdvisor::failure() const {
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const PoolMachine& pool = pools_[i];
    if (NodeReason reason = resource_trouble(i); !reason.empty()) return reason;
    if (!pool.in(PoolState::failed) && !pool.failed_here()) continue;
    const std::string failure = pool.failure();
    return {
        fmt::format("{} failed here{} and is now in state {}: {}", config_.pools[i].name.view(),
                    failure.empty() ? "" : " (" + failure + ")", text_of(pool.state()), status_.pool_report(i).reason),
        next_step(i)};
  }
  return {};
}

NodeReason TroubleAdvisor::resource_trouble(PoolIndex pool) const {
  const PoolMachine& machine = pools_[pool];
  const std::string_view pool_name = config_.pools[pool].name.view();
  if (machine.idle() && machine.storage().in_use()) {
    return {fmt::format("the storage of {} is in use here without hapair: {}", pool_name, machine.storage().holder()),
            "end that use; writing on both nodes corrupts data"};
  }
  if (machine.in(PoolState::asking) && partner_.view() && partner_.pool(pool)->in_use) {
    return {
        fmt::format("{} is not started, because {} has it in use without hapair", pool_name, config_.partner.view()),
        fmt::format("run hapair status on {} to see what uses it, and end that", config_.partner.view())};
  }
  const PoolSequence& sequence = machine.sequence();
  for (std::size_t i = 0; i < sequence.plan().size(); ++i) {
    const ResourceStatus& status = sequence.status(i);
    if (!status.stray && !status.unusable) continue;
    const std::string name = config_.pools[pool].name.text() + "/" + sequence.plan()[i].name;
    if (status.stray) {
      return {fmt::format("{} is running here, but hapair did not start it", name),
              "stop it on this node now; using it on both nodes can corrupt data"};
    }
    return {fmt::format("{} cannot run on this node: {}", name, status.last.reason),
            "install or correct it; it is checked again automatically"};
  }
  return {};
}

std::string TroubleAdvisor::next_step(PoolIndex pool) const {
  const std::string_view name = config_.pools[pool].name.view();
  if (!placement_.decides_takeovers()) {
    return "repair the cause, then clear the failure so that the cluster can use this node again (crm or pcs resource "
           "cleanup)";
  }
  if (evacuation_.active())
    return "this node is about to be fenced or reset; to prevent that, run: hapair disable takeover on the partner";
  if (pools_[pool].in(PoolState::failed) && config_.pools[pool].on_stop_failure == OnStopFailure::block)
    return fmt::format("on_stop_failure is block; repair the cause, then run here: hapair takeover {}", name);
  if (pools_[pool].in(PoolState::failed) && !store_.wanted(pool).resets.allows_another()) {
    return fmt::format(
        "this node was already reset for it, and is not reset again; repair the cause, or run on {}: "
        "hapair takeover {} --force",
        config_.partner.view(), name);
  }
  return fmt::format("repair the cause; hapair retries automatically, or run here: hapair takeover {}", name);
}

NodeReason TroubleAdvisor::warning() const {
  if (store_.failing()) {
    return {"the ownership record cannot be written, so this node cannot take over or release a pool",
            "repair the disk that holds state_dir; the write is retried automatically"};
  }
  const std::string_view partner = config_.partner.view();
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const std::string_view name = config_.pools[i].name.view();
    const PoolReport report = status_.pool_report(i);
    if (report.partner_state == PoolState::failed || partner_.wants_fence(i))
      return {fmt::format("{} failed to stop on {}", name, partner), fmt::format("run hapair status on {}", partner)};
    if (!report.network_problem.empty()) {
      return {fmt::format("clients of {} may not reach this node: {}", name, report.network_problem),
              "repair the client network"};
    }
  }
  return {};
}

}  // namespace hapair::agent
