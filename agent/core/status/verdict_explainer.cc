#include "agent/core/status/verdict_explainer.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "agent/core/model/inhibition.h"
#include "agent/core/model/transitions.h"
#include "ccm/base/time.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

namespace {

std::string inhibition_text(const EngineState& view) {
  for (const Inhibited what : {Inhibited::maintenance, Inhibited::takeover}) {
    const Inhibition& inhibition = view.inhibitions.get(what);
    if (!inhibition.on) continue;
    return fmt::format(
        "{} ({}: {})",
        what == Inhibited::maintenance ? "this node is in maintenance" : "automatic takeover is disabled",
        inhibition.by, inhibition.reason);
  }
  return view.config.partner.text() + " is in maintenance";
}

}  // namespace

std::string verdict_implication(const EngineState& view) {
  const EnginePolicy& policy = view.config.policy;
  if (!view.placement().decides_takeovers()) return "Pacemaker decides on any action";
  // A claimed pool also counts as served by the partner, because this verdict may withdraw the claim.
  const bool settled = std::ranges::any_of(view.pools, [](const PoolMachine& p) {
    return p.state() == PoolState::elsewhere || p.state() == PoolState::claiming || p.state() == PoolState::fencing;
  });
  const bool eligible = std::ranges::any_of(view.pools, [&](const PoolMachine& p) {
    return p.in(PoolState::elsewhere, PoolState::released) && !p.backs_off(view.partner.assessment().since);
  });
  const bool barred = !eligible && std::ranges::any_of(view.pools, [](const PoolMachine& p) {
    return p.in(PoolState::elsewhere, PoolState::released);
  });
  const auto after = [](Duration bound) {
    return bound.count() == 0 ? std::string("immediately") : fmt::format("if this lasts {:.0f} ms", ms_of(bound));
  };
  const std::string automatic =
      view.inhibitions.blocks_takeover() ? inhibition_text(view) + "; its pools can only be taken over manually"
      : view.inhibitions.in_standby()    ? "this node is in standby, so it takes nothing over"
      : !policy.automatic_takeover       ? "takeover must be started manually (takeover.automatic is false)"
      : barred ? "its pools have just failed on this node, so they are taken over after a pause"
      : !settled && any_in(view.pools, PoolState::probing)
          ? "this node probes its pools before it decides on a takeover"
      : !settled ? "the partner serves no known pool, so there is nothing to take over"
                 : std::string();
  switch (view.partner.verdict()) {
    case Verdict::unknown:
      return "no takeover, because the local ccmd cannot observe the partner";
    case Verdict::unproven:
      return "no pool is taken over or released until it is authenticated";
    case Verdict::alive:
      return "no action needed";
    case Verdict::storage_stalled:
      if (!policy.storage_stalled) {
        return "only its storage is stalled; to fence it and take over, run hapair takeover --force or set "
               "takeover.storage_stalled_ms";
      }
      if (automatic.empty() && view.source().partner_keeps_lease()) {
        return "only its storage is stalled, so it still renews its Corosync lease; without a fence device, takeover "
               "needs an operator";
      }
      return automatic.empty() ? fmt::format("only its storage is stalled; it is fenced and taken over {}",
                                             after(*policy.storage_stalled))
                               : automatic;
    case Verdict::agent_hung:
      if (view.partner.assessment().agent_left)
        return "its hapaird was stopped deliberately and its pools keep running; no takeover";
      return fmt::format("its pools keep running while its hapaird restarts; they are taken over {}",
                         automatic.empty() ? after(policy.agent_silent) : "only manually");
    case Verdict::ccm_gone:
      return fmt::format("its pools may keep running while its ccmd restarts; they are taken over {}",
                         automatic.empty() ? after(policy.ccm_silent) : "only manually");
    case Verdict::panicked:
    case Verdict::rebooted:
      if (std::ranges::any_of(view.pools, [](const PoolMachine& p) { return p.state() == PoolState::elsewhere; }) &&
          automatic.empty() && view.partner.proof().is_from(ProofSource::reboot)) {
        return "it rebooted or panicked; takeover starts without fencing";
      }
      if (view.partner.verdict() == Verdict::rebooted)
        return "it is booting, so it is not fenced; it will ask this node before it starts a pool";
      return automatic.empty() ? fmt::format("its pools are claimed {} and start once fencing is confirmed",
                                             after(policy.takeover_hold))
                               : automatic;
    case Verdict::unreachable:
    case Verdict::hung:
      if (automatic.empty() && !policy.fences) {
        return fmt::format("its pools are claimed {}; those under a lease start when the lease expires",
                           after(policy.takeover_hold));
      }
      if (view.partner.may_be_rebooting() && automatic.empty()) {
        return fmt::format(
            "it shut down cleanly and kept its pools; they are taken over when it boots, or by fencing {}",
            after(policy.reboot_silent));
      }
      if (view.partner.proof().is_from(ProofSource::shutdown))
        return "it gave up every pool and shut down, so it need not be fenced";
      if (automatic.empty() && view.rules.disks_decide()) {
        return fmt::format(
            "takeover starts as soon as it is proven down; without proof it is fenced {} and it shows no life on the "
            "disks",
            after(view.partner.silence_timeout()));
      }
      if (automatic.empty() && policy.silence > policy.takeover_hold) {
        return fmt::format("takeover starts as soon as it is proven down; without proof it is fenced {}",
                           after(std::max(std::max(view.rules.automatic_fence_at(), view.rules.safe_at()) -
                                              view.partner.assessment().since,
                                          Duration{})));
      }
      return automatic.empty() ? fmt::format("its pools are claimed {} and start once fencing is confirmed",
                                             after(policy.takeover_hold))
                               : automatic;
    case Verdict::ccm_restarted:
      return fmt::format("its pools may keep running while its hapaird reconnects; they are taken over {}",
                         automatic.empty() ? after(policy.agent_silent) : "only manually");
    case Verdict::leaving:
      return "it is shutting down and may serve its pools until it releases them";
    case Verdict::interconnect_lost:
      if (view.partner.deaf())
        return automatic.empty() ? "it sends heartbeats but hears none, so it is treated as silent" : automatic;
      return view.partner.contact_state() == DiskContactState::both
                 ? "it is alive on another link, so there is no automatic takeover; manual moves use the mailbox disk"
                 : "it is alive on another link, so there is no takeover";
  }
  return {};
}

}  // namespace hapair::agent
