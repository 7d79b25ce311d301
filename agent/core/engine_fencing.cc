// Fences: when one is asked for, whether its answer is believed, and when this node fences no more by itself.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/core/engine.h"

namespace hapair::agent {

using heartbeat::Verdict;

void Engine::on(Instant now, const PowerQueried& event) { fencing_.on_power_state(now, event); }

void Engine::on(Instant now, const FenceDeviceBack& /*event*/) { fencing_.on_device_back(now); }

void Engine::on(Instant now, const FenceProgress& event) {
  record(now, Severity::info, "fence-device", std::nullopt, partner_.decision(), event.text);
}

void Engine::on(Instant now, const FenceDone& event) { fencing_.on_result(now, event.report); }

}  // namespace hapair::agent
