#include "agent/core/status/trouble_advisor.h"

#include <fmt/core.h>

#include <string>
#include <string_view>
#include <utility>

#include "agent/core/messages/fence_messages.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"
#include "agent/core/status/fence_advisor.h"
#include "agent/core/status/node_status.h"

namespace hapair::agent {

namespace {

NodeReason resource_trouble(const EngineState& view, PoolIndex pool) {
  const PoolMachine& machine = view.pools[pool];
  const std::string_view pool_name = view.config.pools[pool].name.view();
  if (machine.idle() && machine.storage().in_use()) {
    return {fmt::format("the storage of {} is in use here without hapair: {}", pool_name, machine.storage().holder()),
            "end that use; writing on both nodes corrupts data"};
  }
  if (machine.in(PoolState::asking) && view.partner.view() && view.partner.pool(pool)->in_use) {
    return {fmt::format("{} is not started, because {} has it in use without hapair", pool_name,
                        view.config.partner.view()),
            fmt::format("run hapair status on {} to see what uses it, and end that", view.config.partner.view())};
  }
  const PoolSequence& sequence = machine.sequence();
  for (std::size_t i = 0; i < sequence.plan().size(); ++i) {
    const ResourceStatus& status = sequence.status(i);
    if (!status.stray && !status.unusable) continue;
    const std::string name = view.config.pools[pool].name.text() + "/" + sequence.plan()[i].name;
    if (status.stray) {
      return {fmt::format("{} is running here, but hapair did not start it", name),
              "stop it on this node now; using it on both nodes can corrupt data"};
    }
    return {fmt::format("{} cannot run on this node: {}", name, status.last.reason),
            "install or correct it; it is checked again automatically"};
  }
  return {};
}

// Empty unless the pool needs more than a retry.
std::string special_step(const EngineState& view, PoolIndex pool) {
  const std::string_view name = view.config.pools[pool].name.view();
  if (!view.placement().decides_takeovers()) {
    return "repair the cause, then clear the failure so that the cluster can use this node again (crm or pcs resource "
           "cleanup)";
  }
  if (view.evacuation.active())
    return "this node is about to be fenced or reset; to prevent that, run: hapair disable takeover on the partner";
  if (view.pools[pool].in(PoolState::failed) && view.config.pools[pool].on_stop_failure == OnStopFailure::block)
    return fmt::format("on_stop_failure is block; repair the cause, then run here: hapair takeover {}", name);
  if (view.pools[pool].in(PoolState::failed) && pool_report(view, pool).partner_state == PoolState::serving)
    return fmt::format("repair the cause; {} serves it, and hapair retries the stop", view.config.partner.view());
  if (view.pools[pool].in(PoolState::failed) && !view.store.wanted(pool).resets.allows_another()) {
    return fmt::format(
        "this node was already reset for it, and is not reset again; repair the cause, or run on {}: "
        "hapair takeover {} --force",
        view.config.partner.view(), name);
  }
  return {};
}

NodeReason with_next_step(const EngineState& view, PoolIndex pool, std::string why) {
  if (std::string step = special_step(view, pool); !step.empty()) return {std::move(why), std::move(step)};
  if (view.pools[pool].idle() && view.rules.needs_confirmation(pool)) {
    return {.why = std::move(why),
            .to_do = fmt::format("repair the cause; if {} will stay down, {}", view.config.partner.view(),
                                 view.out.render(pool, msg::HowToTakeOver{true})),
            .confirms = true};
  }
  return {std::move(why), fmt::format("repair the cause; hapair retries automatically, or run here: hapair takeover {}",
                                      view.config.pools[pool].name.view())};
}

}  // namespace

NodeReason failure_reason(const EngineState& view, PoolRange pools) {
  for (const PoolIndex i : pools) {
    const PoolMachine& pool = view.pools[i];
    if (NodeReason reason = resource_trouble(view, i); !reason.empty()) return reason;
    if (!pool.in(PoolState::failed) && !pool.failed_here()) continue;
    if (pool.in(PoolState::fencing) && last_fence_failed(view)) continue;  // its retry waits for a proof
    const std::string failure = pool.failure();
    return with_next_step(
        view, i,
        fmt::format("{} failed here{} and is now in state {}: {}", view.config.pools[i].name.view(),
                    failure.empty() ? "" : " (" + failure + ")", text_of(pool.state()), pool_report(view, i).reason));
  }
  return {};
}

NodeReason warning_reason(const EngineState& view, PoolRange pools) {
  if (view.store.failing()) {
    return {"the ownership record cannot be written, so this node cannot take over or release a pool",
            "repair the disk that holds state_dir; the write is retried automatically"};
  }
  const std::string_view partner = view.config.partner.view();
  for (const PoolIndex i : pools) {
    const std::string_view name = view.config.pools[i].name.view();
    const PoolReport report = pool_report(view, i);
    if (report.partner_state == PoolState::failed || view.partner.wants_fence(i))
      return {fmt::format("{} failed to stop on {}", name, partner), fmt::format("run hapair status on {}", partner)};
    if (!report.network_problem.empty()) {
      return {fmt::format("clients of {} may not reach this node: {}", name, report.network_problem),
              "repair the client network"};
    }
  }
  return {};
}

}  // namespace hapair::agent
