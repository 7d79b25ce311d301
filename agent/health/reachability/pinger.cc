#include "agent/health/reachability/pinger.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace hapair::agent {
namespace {

constexpr Duration kPingPause = std::chrono::seconds(1);
constexpr Duration kPingTimeout = std::chrono::seconds(10);

}  // namespace

// With a deadline (-w), ping keeps sending until it has one reply.
Pinger::Pinger(sd_event* loop, const Clock& clock, ProcessRunner& runner, const std::string& program,
               const std::string& target, std::function<void()> changed)
    : clock_(&clock),
      runner_(&runner),
      spec_{.argv = {program, "-n", "-q", "-c", "1", "-i", "0.25", "-w", "1", target},
            .environment = {"LC_ALL=C"},
            .input = "",
            .timeout = kPingTimeout,
            .what = "ping " + target},
      changed_(std::move(changed)),
      timer_(call_at(loop, clock.now(), on_due, this)) {}

int Pinger::on_due(sd_event_source* /*source*/, std::uint64_t /*usec*/, void* context) {
  auto* self = static_cast<Pinger*>(context);
  self->running_ = self->runner_->run(self->spec_, [self](const ProcessResult& result) { self->on_result(result); });
  return 0;
}

void Pinger::on_result(const ProcessResult& result) {
  running_.reset();
  call_again_at(timer_, clock_->now() + kPingPause);
  // A ping that could not run says nothing about the network.
  if (result.end != ProcessResult::End::exited) return;
  const bool was_lost = lost();
  misses_ = result.code == 0 ? 0 : std::min(misses_ + 1, kMisses);
  if (lost() != was_lost) changed_();
}

}  // namespace hapair::agent
