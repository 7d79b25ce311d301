#include "agent/core/messages/cluster_messages.h"

#include <fmt/core.h>

#include <utility>

#include "agent/core/model/event_kinds.h"
#include "agent/core/model/model.h"

namespace hapair::agent::msg {

Message OrderReceived::render(const Names& names) const {
  return {Severity::notice, event_kind::kCommand,
          fmt::format("{}: {} requested by {}", names.pool, promote ? "promotion" : "demotion", by)};
}

std::string PromotionAccepted::render(const Names& names) const {
  return fmt::format("promotion of {} {}", names.pool, already ? "is already requested" : "started");
}

std::string DemotionAccepted::render(const Names& names) const {
  return fmt::format("demotion of {} accepted", names.pool);
}

std::string PromotionAfterFailedStop::render(const Names& names) const {
  return fmt::format("{} failed to stop here and cannot be started: {}", names.pool, reason);
}

std::string EpochOutOfRange::render(const Names& names) const {
  return fmt::format("epoch {0} is out of range for {1}; correct the cluster property hapair-epoch-{1}", epoch.value(),
                     names.pool);
}

Message PromotionTimedOut::render(const Names& names) const {
  return {Severity::warning, "order-over",
          fmt::format("{}: promotion timed out and is cancelled ({}: {})", names.pool, text_of(state), reason)};
}

Message ClusterNotified::render(const Names& names) const {
  const std::string why =
      power_off ? "its power is off" : fmt::format("it is {} on all of hapair's links", heartbeat::text_of(verdict));
  std::string text;
  switch (word) {
    case ClusterNotice::look:
      text = fmt::format("asking Corosync to check the membership of {}: {}", names.partner, why);
      break;
    case ClusterNotice::fence:
      text = fmt::format("asking the cluster to fence {}: {}", names.partner, why);
      break;
    case ClusterNotice::down:
      text = fmt::format("reporting {} to the cluster as down: it {}, so its pools have stopped", names.partner,
                         verdict == heartbeat::Verdict::panicked ? "panicked" : "rebooted");
      break;
  }
  return {Severity::notice, "cluster-told", std::move(text)};
}

Message ClusterAnswered::render(const Names& names) const {
  const std::string_view partner = names.partner;
  const double took = ms_of(event.took);
  std::string text;
  switch (event.word) {
    case ClusterNotice::look:
      text = event.done ? fmt::format(
                              "Corosync is checking the membership of {} (request took {:.0f} ms); if it does not "
                              "answer, Pacemaker fences it",
                              partner, took)
                        : fmt::format(
                              "cannot ask Corosync to check the membership of {}: {}. Corosync will detect a failure "
                              "after its token timeout",
                              partner, event.output_text);
      break;
    case ClusterNotice::fence:
      text = event.done ? fmt::format("the cluster fenced {} after {:.0f} ms", partner, took)
                        : fmt::format(
                              "cannot ask the cluster to fence {}: {}. The cluster will detect a failure after "
                              "Corosync's token timeout",
                              partner, event.output_text);
      break;
    case ClusterNotice::down:
      text = event.done ? fmt::format("the cluster accepted that {} is down, after {:.0f} ms", partner, took)
                        : fmt::format(
                              "cannot report {} to the cluster as down: {}. The cluster will detect the failure after "
                              "Corosync's token timeout",
                              partner, event.output_text);
      break;
  }
  return {event.done ? Severity::info : Severity::warning, "cluster-answered", std::move(text)};
}

}  // namespace hapair::agent::msg
