#include "agent/core/status/copy_advisor.h"

#include <fmt/core.h>
#include <string>
#include <string_view>
#include <utility>

#include "agent/core/messages/copy_messages.h"
#include "agent/core/status/fence_advisor.h"

namespace hapair::agent {
namespace {

NodeReason hold_reason(const EngineState& view, PoolIndex pool) {
  const std::string_view partner = view.config.partner.view();
  const heartbeat::Verdict verdict = view.partner.verdict();
  std::string why =
      fmt::format("writes to {} wait: its replication link is down, and the copy on {} could still be served",
                  view.config.pools[pool].name.view(), partner);
  if (view.partner.responds())
    return {std::move(why), fmt::format("repair the link, or run hapair status on {}", partner)};
  const NodeReason obstacle = fence_obstacle(view, view.waits[pool].fence);
  why += obstacle.empty() ? fmt::format("; {} is {}", partner, heartbeat::text_of(verdict)) : "; " + obstacle.why;
  if (view.witness.available(pool)) why += "; the witness has not answered yet";
  if (verdict == heartbeat::Verdict::unreachable && view.witness.required(pool)) {
    return {.why = std::move(why),
            .to_do = fmt::format("repair the witness or the link; or verify that {0} has been off since the witness "
                                 "failed, then run here: hapair confirm-down --force {0}",
                                 partner),
            .confirms = true};
  }
  if (verdict == heartbeat::Verdict::unreachable) return or_confirmation(view, std::move(why), "repair the link");
  return {std::move(why), fmt::format("repair the link or a rail, start hapaird on {0}, or switch {0} off", partner)};
}

NodeReason ineligible_reason(const EngineState& view, PoolIndex pool) {
  const std::string_view name = view.config.pools[pool].name.view();
  const std::string_view partner = view.config.partner.view();
  const CopyState own = view.copies.own(pool).state;
  const CopyState theirs = view.copies.partners(pool).state;
  if (own == CopyState::sole) {
    return {fmt::format("{} is not started: both copies were written separately", name),
            "choose the copy to keep; see \"Split brain\" in the manual"};
  }
  if (is_current(theirs)) return {};
  if (view.partner.responds() && view.ownership.known_epoch(pool) == Epoch() && own != CopyState::unknown) {
    return {fmt::format("{} has no first copy yet", name),
            fmt::format("run hapair drbd create {0} on both nodes, and then hapair drbd first {0} on one", name)};
  }
  std::string why =
      fmt::format("{} is not started here: {}", name, view.out.render(pool, msg::CopyIneligible{true, own}));
  if (own == CopyState::current && !view.copy_leases.allows_start(pool))
    why += view.copy_leases.clean(pool) ? ", and the witness does not answer" : ", which may have written alone";
  std::string to_do = view.partner.responds() ? "if the copies do not connect, repair the replication link or the disks"
                                              : fmt::format("bring {} back", partner);
  const bool confirms = own == CopyState::current && view.witness.required(pool) && view.copy_leases.clean(pool) &&
                        !view.copy_leases.read_clean(pool) && !view.partner.responds();
  if (confirms)
    to_do += fmt::format(
        "; or verify that it has been off since the witness failed, then run here: hapair confirm-down --force {}",
        partner);
  if (own != CopyState::absent)
    to_do += fmt::format("; if the other copy of {0} is lost for good, run here: hapair drbd accept {0}", name);
  return {.why = std::move(why), .to_do = std::move(to_do), .confirms = confirms};
}

}  // namespace

NodeReason copy_reason(const EngineState& view, PoolRange pools) {
  for (const PoolIndex i : pools) {
    if (view.write_holds.request(i) != CopyRequest::none) return hold_reason(view, i);
  }
  // The advice about the claim comes first, because it does not give up any data.
  for (const PoolIndex i : pools) {
    if (view.waits[i].fence == FenceRule::only_copy) return {};
  }
  for (const PoolIndex i : pools) {
    if (view.copies.eligible(i) || view.pools[i].in(PoolState::serving) || view.inhibitions.stopped(i)) continue;
    if (NodeReason reason = ineligible_reason(view, i); !reason.empty()) return reason;
  }
  return {};
}

}  // namespace hapair::agent
