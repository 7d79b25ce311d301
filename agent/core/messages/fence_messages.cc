#include "agent/core/messages/fence_messages.h"

#include <fmt/core.h>

#include "agent/core/model/event_kinds.h"

namespace hapair::agent::msg {

Message FenceStarted::render(const Names& names) const {
  return {Severity::notice, "fence-started",
          fmt::format("fencing {}: attempt {} of {}{}", names.partner, attempt, attempts,
                      beyond_limit ? "; the fence limit is used up, so it is left off" : "")};
}

Message FenceDeviceStep::render(const Names& /*names*/) const {
  return {Severity::info, "fence-device", std::string(text)};
}

Message FenceDoubted::render(const Names& names) const {
  return {Severity::info, "fence-doubted",
          fmt::format("fence device {} reports that {} is off, but it was just seen running ({}); waiting up to {:.0f} "
                      "ms for its heartbeats to stop",
                      device, names.partner, heartbeat::text_of(last_seen), ms_of(wait))};
}

std::string StillRunning::render(const Names& names) const {
  return verdict == heartbeat::Verdict::unknown
             ? fmt::format(
                   "the device reports that {} is off, but it was last seen running ({}) and cannot be "
                   "checked while the local ccmd is down; start ccmd on this node",
                   names.partner, heartbeat::text_of(last_seen))
             : fmt::format(
                   "the device reports that {} is off, but it is still running ({}). Another machine may "
                   "have been powered off; check the device's plug and options",
                   names.partner, heartbeat::text_of(verdict));
}

std::string StoppedOtherPools::render(const Names& names) const {
  return fmt::format("{} stopped its pools, but its configuration differs from this node's; compare the two files",
                     names.partner);
}

Message TakenAlone::render(const Names& names) const {
  return {Severity::warning, "taken-alone",
          fmt::format("{0}: taken over without having heard {1}. If it was stopped, put in maintenance or reconfigured "
                      "on {1} while this node was down, repeat that here",
                      names.pool, names.partner)};
}

Message LifeOnDisks::render(const Names& names) const {
  if (!shown)
    return {Severity::warning, "disk-life-ended", fmt::format("{} no longer shows life on its disks", names.partner)};
  return {Severity::warning, "disk-life",
          fmt::format("{} shows life on its disks, so only the links have failed; it is not fenced", names.partner)};
}

Message SignsDisturbed::render(const Names& names) const {
  return {Severity::warning, "disk-life-unknown",
          fmt::format(
              "{}, so {} may fence first",
              slow ? "this node's signs of life are slow" : "this node cannot reach the shared disks or its clients",
              names.partner)};
}

Message Preempted::render(const Names& names) const {
  return {Severity::error, "preempted",
          fmt::format("{0} has taken this node's disks; this node stops those pools and does not fence {0}",
                      names.partner)};
}

Message FenceCancelled::render(const Names& names) const {
  return {Severity::notice, "fence-cancelled",
          fmt::format("fencing of {} was cancelled before it took effect", names.partner)};
}

Message FenceEnded::render(const Names& names) const {
  const bool confirmed = report.result == FenceResult::confirmed;
  return {
      confirmed ? Severity::notice : Severity::warning,
      confirmed ? event_kind::kFenceConfirmed : event_kind::kFenceFailed,
      report.by_operator ? fmt::format("{} was manually confirmed down by {}", names.partner, report.device)
      : report.by_query
          ? fmt::format("fence device {} reports that {} is already powered off", report.device, names.partner)
      : report.by_partner
          ? fmt::format("{} obeyed the poison order from {} after {:.0f} ms: it stopped all pools and keeps running",
                        names.partner, report.device, ms_of(report.took))
          : fmt::format("fencing of {} by device {}: {} after {:.0f} ms{}", names.partner, report.device,
                        text_of(report.result), ms_of(report.took), after_colon(report.reason)),
      {{"result", std::string(text_of(report.result))},
       {"device", report.device},
       {"took_ms", fmt::format("{:.3f}", ms_of(report.took))}}};
}

Message LeaseAwaited::render(const Names& names) const {
  return {Severity::warning, "lease-waited-for",
          fmt::format("{}: fencing was not confirmed; takeover starts when the lease of {} expires", names.pool,
                      names.partner)};
}

std::string FencingSuspended::render(const Names& names) const {
  return fmt::format(
      "automatic fencing is suspended because this node fenced {}, or may have, {} within {:.0f} min (hapair takeover "
      "{}{} still fences it)",
      names.partner, times(limit), ms_of(window) / 60'000, names.pool, needs_force ? " --force" : "");
}

Message FenceLimitReached::render(const Names& names) const {
  return {
      Severity::error, "fence-limit",
      fmt::format("{0}: not taken over: {1}. The partner may be healthy. Find out why it is repeatedly {2}, then run: "
                  "hapair takeover {0}{3}",
                  names.pool, cause.render(names), heartbeat::text_of(verdict), cause.needs_force ? " --force" : "")};
}

std::string DeviceWasWrong::render(const Names& names) const {
  return fmt::format("{} reported {} as down while it was running", device, names.partner);
}

Message FenceWasWrong::render(const Names& names) const {
  const std::string next = report.by_operator
                               ? ""
                               : fmt::format(
                                     ". Check that {} powers off {} and no other machine; automatic takeover is "
                                     "disabled until you run here: hapair enable takeover",
                                     report.device, names.partner);
  return {Severity::error,
          "fence-was-wrong",
          fmt::format("{} was never down, although {} confirmed it: its boot ID is unchanged. {}{}", names.partner,
                      report.device,
                      pools.empty() ? "No pool was started here on that confirmation"
                                    : pools + " was started here on that confirmation and may have been written to by "
                                              "both nodes; check the data before you use it",
                      next),
          {{"device", report.device}}};
}

std::string NoProof::render(const Names& names) const {
  if (arbiter_unknown) {
    return fmt::format("there is no fence device, and the arbiter is not available yet to time the lease of {}",
                       names.partner);
  }
  if (partner_renews) {
    return fmt::format("there is no fence device, and {} is alive and renews its lease through Corosync",
                       names.partner);
  }
  return fmt::format("there is no fence device, and {} does not serve the pool under a lease{}", names.partner,
                     quorum_problem.empty() ? "" : fmt::format(" ({})", quorum_problem));
}

Message TakeoverUnprovable::render(const Names& names) const {
  const std::string proof =
      cause.partner_renews
          ? fmt::format("Check its storage. To move the pool here, power {} off. After verifying", names.partner)
          : std::string("A reboot of that node allows the takeover. Otherwise, after verifying");
  return {Severity::error, "needs-operator",
          fmt::format("{}: not taken over: {}. {} that it is off, run here: hapair confirm-down {}", names.pool,
                      cause.render(names), proof, names.partner)};
}

std::string HowToTakeOver::render(const Names& names) const {
  return needs_confirmation
             ? fmt::format("verify that {0} is powered off, then run here: hapair confirm-down {0}", names.partner)
             : fmt::format("run here: hapair takeover {}", names.pool);
}

}  // namespace hapair::agent::msg
