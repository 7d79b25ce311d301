#include "agent/proof/corosync/quorum_arbiter.h"

#include <sys/epoll.h>

#include <utility>

namespace hapair::agent {

QuorumArbiter::QuorumArbiter(sd_event* loop, const Clock& clock, const AgentConfig& config, std::uint64_t run_id,
                             Events events)
    : clock_(&clock),
      events_(std::move(events)),
      watch_({.group = config.corosync.group,
              .sides = {.self = config.pair.node.text(),
                        .partner = config.pair.partner.text(),
                        .lease = config.lease.duration},
              .run_id = run_id}) {
  if (!QuorumWatch::is_built()) {
    preconditions_.problem =
        "this hapaird was built without Corosync's libraries; install libcpg-dev, libcmap-dev and libvotequorum-dev "
        "and rebuild it";
    return;
  }
  news_ = watch_fd(
      loop, watch_.fd(), EPOLLIN,
      [](sd_event_source*, int, std::uint32_t, void* self) {
        static_cast<QuorumArbiter*>(self)->take();
        return 0;
      },
      this);
}

void QuorumArbiter::take() {
  QuorumUpdate news = watch_.take(clock_->now());
  // Keep the last digest while Corosync is down. Only a restarted Corosync can change it.
  const bool known = news.look.has_value();
  if (known && (news.digest != preconditions_.mailbox || news.problem != preconditions_.problem)) {
    preconditions_.mailbox = news.digest;
    preconditions_.problem = news.problem;
    events_.step(preconditions_);
  }
  text_ = std::move(news.text);
  if (std::exchange(trouble_, news.trouble) != news.trouble) events_.trouble(trouble_);
  if (news.look) events_.step(QuorumSeen{std::move(*news.look)});
}

void QuorumArbiter::watchdog_changed(const LeasePreconditions& watchdog) {
  preconditions_.take_watchdog(watchdog);
  events_.step(preconditions_);
}

std::vector<std::string> QuorumArbiter::troubles() const {
  std::vector<std::string> all;
  if (!preconditions_.problem.empty()) all.push_back("no leases: " + preconditions_.problem);
  if (!trouble_.empty()) all.push_back(trouble_);
  return all;
}

}  // namespace hapair::agent
