#include "agent/health/notices.h"

#include <fmt/core.h>

#include "agent/core/model/model.h"
#include "ccm/base/enum_text.h"

namespace hapair::agent {

Findings notices_of(const control::v1::StatusReply& status) {
  Findings notices(status);
  const std::string& node = status.node();
  const auto& ccm = status.ccm();
  if (!ccm.running() && !ccm.problem().empty()) notices.add("ccmd-problem", node, {.detail = ccm.problem()});
  for (const std::string& problem : ccm.early_boot_problems()) notices.add("early-boot", node, {.detail = problem});
  if (!ccm.watchdog().problem().empty()) notices.add("watchdog-problem", node, {.detail = ccm.watchdog().problem()});
  for (const auto& device : status.fence_health()) {
    if (device.needs_repair() || device.unconfirmed() || device.problem().empty()) continue;
    notices.add("fence-device-note", node,
                {.subject = device.name(), .detail = with_detail(device.health(), device.problem())});
  }
  if (const auto& fence = status.last_fence(); status.has_last_fence() && fence.result() != FenceResult::confirmed) {
    notices.add("last-fence-failed", node,
                {.detail = fmt::format("{} by {}: {}", fence.result(), fence.device(), fence.reason())});
  }
  if (const auto& load = status.local_health(); load.factor() > 1) {
    notices.add("overloaded", node,
                {.detail = fmt::format("{}; heartbeat timeouts are multiplied by {}", load.fact(), load.factor())});
  }
  return notices;
}

}  // namespace hapair::agent
