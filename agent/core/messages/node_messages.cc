#include "agent/core/messages/node_messages.h"

#include <fmt/core.h>

#include "agent/core/model/event_kinds.h"
#include "agent/core/model/model.h"

namespace hapair::agent::msg {
namespace {

std::string_view advice_for(heartbeat::StrainCause cause) {
  switch (cause) {
    case heartbeat::StrainCause::none:
      return "no action is needed";
    case heartbeat::StrainCause::suspended:
      return "Prevent it from being suspended (check its hypervisor, or run systemctl mask suspend.target)";
    case heartbeat::StrainCause::late:
      return "Check the CPU load, and whether ccmd has real-time priority";
    case heartbeat::StrainCause::stolen:
      return "The hypervisor is overcommitted; reserve CPU time for this node";
    case heartbeat::StrainCause::memory:
      return "Check its memory use";
    case heartbeat::StrainCause::io:
      return "Check the disk load, and whether the disks respond";
  }
  return "";
}

}  // namespace

Message AgentStarted::render(const Names& names) const {
  return {Severity::info, "agent-started",
          has_record ? fmt::format("hapaird started on {} and read its ownership record", names.self)
                     : fmt::format("hapaird started on {} without an ownership record (first start)", names.self)};
}

Message RecordUnusable::render(const Names& /*names*/) const {
  return {Severity::error, "offline",
          fmt::format("this node's ownership record is unusable: {}. This node will not start, stop or claim any "
                      "pool. Find out which node serves the pools, then run: hapair reset-state --yes",
                      problem)};
}

std::string LeasedPoolMissing::render(const Names& /*names*/) const {
  return fmt::format("{} is served here under a lease, but is missing from the configuration", pool);
}

Message PoolDropped::render(const Names& names) const {
  return {Severity::error, "offline",
          fmt::format("{}. This node takes no action, and its watchdog resets it when the lease expires. Add {} to the "
                      "file again and restart hapaird. Stop or move a pool before you remove it",
                      LeasedPoolMissing{pool}.render(names), pool)};
}

Message RecordDiscarded::render(const Names& /*names*/) const {
  return {
      Severity::warning, event_kind::kCommand,
      fmt::format(
          "{} discarded the unreadable ownership record ({}); this node will learn the pool owners from its partner",
          by, problem)};
}

Message RecordNotWritten::render(const Names& /*names*/) const {
  return {Severity::error, "record-not-written",
          fmt::format("cannot write the ownership record: {}. Actions that depend on it are blocked. Free or repair "
                      "the disk that holds state_dir; the write is retried every {:.0f} ms",
                      error, ms_of(retry))};
}

Message RecordWritable::render(const Names& /*names*/) const {
  return {Severity::notice, "record-written", "the ownership record is writable again"};
}

Message ShuttingDown::render(const Names& names) const {
  if (hands_over) {
    return {Severity::notice, event_kind::kShutdown,
            fmt::format("hapaird on {} is stopping and hands its pools over to {}", names.self, names.partner)};
  }
  return {
      Severity::notice, event_kind::kShutdown,
      fmt::format("hapaird on {} is stopping and leaves its pools running, {}", names.self,
                  in_maintenance            ? "because the node is in maintenance"
                  : alone                   ? "because its partner cannot take them"
                  : names.wording.pacemaker ? "and they cannot be stopped until it is back. Unless the cluster is in "
                                              "maintenance mode, it fences this node when the monitor fails"
                                            : "as configured (shutdown.hand_over false)")};
}

Message LocalHealth::render(const Names& names) const {
  if (strain.cause == heartbeat::StrainCause::none) {
    return {Severity::notice,
            "local-health",
            "this node is healthy again; normal heartbeat timeouts apply",
            {{"cause", "none"}, {"factor", "1"}}};
  }
  return {
      Severity::warning,
      "local-health",
      fmt::format("{0} on this node; heartbeat timeouts for {1} are multiplied by {2}, up to heartbeat.ceiling_ms. {3}",
                  strain.fact, names.partner, strain.factor, advice_for(strain.cause)),
      {{"cause", std::string(text_of(strain.cause))}, {"factor", std::to_string(strain.factor)}}};
}

Message PoisonReceived::render(const Names& names) const {
  return {
      Severity::error, "poisoned",
      fmt::format("{0} ordered this node to stop all pools (poison order {1}). Starting a pool here again requires a "
                  "new permit. Run hapair why on {0}",
                  names.partner, serial)};
}

Message PoisonWithdrawn::render(const Names& names) const {
  return {Severity::notice, "poison-over",
          fmt::format(
              "{} is no longer waiting for its poison order; the nodes will agree on new owners for the stopped pools",
              names.partner)};
}

Message PoisonObeyed::render(const Names& names) const {
  return {Severity::notice, "poison-obeyed",
          fmt::format("all pools are stopped and given up; confirming the poison order to {}", names.partner)};
}

Message PoisonNotObeyed::render(const Names& names) const {
  return {Severity::error, "poison-not-obeyed",
          fmt::format("cannot obey the order from {} to stop all pools ({}). ccmd resets this node if "
                      "ccm.poison.reset allows it; otherwise stop the resources manually",
                      names.partner, obstacle)};
}

std::string StartedPoolMissing::render(const Names& /*names*/) const {
  return fmt::format("{} was started here, but is no longer in the configuration", pool);
}

std::string StopFailed::render(const Names& names) const {
  return fmt::format("{} failed to stop{}", names.pool, after_colon(failure));
}

}  // namespace hapair::agent::msg
