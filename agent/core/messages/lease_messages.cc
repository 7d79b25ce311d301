#include "agent/core/messages/lease_messages.h"

#include <fmt/core.h>

#include "agent/core/model/model.h"

namespace hapair::agent::msg {
namespace {

std::string pool_prefix(const Names& names) { return names.pool.empty() ? "" : fmt::format("{}: ", names.pool); }

}  // namespace

std::string LeaseProblem::render(const Names& names) const {
  const bool corosync = names.wording.corosync;
  switch (cause) {
    case LeaseCause::no_watchdog:
      return "the local ccmd or its watchdog is unavailable";
    case LeaseCause::untested_watchdog:
      return "this node's watchdog is untested (run on the partner: hapair drill run watchdog)";
    case LeaseCause::terms_changed:
      return corosync ? "the lease duration or Corosync's votes differ from what was agreed with the partner"
                      : "the lease duration or the mailbox disks differ from what was agreed with the partner";
    case LeaseCause::not_renewed:
      return corosync ? "no quorum check has renewed it" : "no read of the mailbox disks has renewed it";
    case LeaseCause::hapaird_stopping:
      return "hapaird is stopping and leaves the pool running";
    case LeaseCause::partner_leaving:
      return "the partner's hapaird is stopping";
    case LeaseCause::partner_without_leases:
      return corosync ? fmt::format("{} does not use Corosync leases; check its arbiter and run hapair status -v there",
                                    names.partner)
                      : fmt::format("{} does not use the mailbox disks; check its arbiter and disks", names.partner);
    case LeaseCause::arbiter_changed:
      return corosync ? "the two nodes do not see the same Corosync cluster"
                      : "the two nodes do not use the same mailbox disks";
    case LeaseCause::different_arbiter:
      return corosync
                 ? fmt::format(
                       "{} sees a different Corosync cluster, or different nodes, votes or timeouts; make "
                       "corosync.conf match on both "
                       "nodes, then run corosync-cfgtool -R",
                       names.partner)
                 : fmt::format("{} uses different mailbox disks, or lists them in a different order", names.partner);
    case LeaseCause::not_compared:
      return "the nodes have not compared their mailbox disks yet";
    case LeaseCause::too_few_disks:
      return "too few mailbox disks are available";
    case LeaseCause::unusable_quorum:
      return detail;
    case LeaseCause::configuration_unread:
      return "the local Corosync configuration has not been read yet";
    case LeaseCause::corosync_silent:
      return "Corosync does not answer: it is stopped, hung or forming a new ring";
    case LeaseCause::no_quorum:
      return fmt::format("this node has no quorum in Corosync ring {}", detail);
  }
  return {};
}

Message LeaseStarted::render(const Names& names) const {
  return {
      Severity::info, "lease",
      fmt::format("{}: running under a lease; if this node becomes unreachable, {} may take over {:.0f} ms after {}",
                  names.pool, names.partner, ms_of(takeover_wait),
                  names.wording.corosync ? "it gains quorum without this node" : "it commits its claim")};
}

Message LeaseGivenUp::render(const Names& names) const {
  return {
      Severity::warning, "lease-given-up",
      fmt::format("{}: {}; asking {} to cancel the lease. If it does not answer, the pool stops when the lease expires",
                  names.pool, problem.render(names), names.partner)};
}

Message NoLease::render(const Names& names) const {
  return {Severity::warning, "no-lease",
          fmt::format("{} is served without a lease: {}. If this node fails, {} can take over only after fencing, a "
                      "reboot or manual confirmation. Run hapair check and {} on both nodes",
                      names.pool, problem.render(names), names.partner,
                      names.wording.corosync ? "corosync-quorumtool -s" : "hapair mailbox check")};
}

Message LeaseLost::render(const Names& names) const {
  const std::string effect =
      stop_time
          ? fmt::format("Stopping the pool; this node is reset if that takes more than {:.0f} ms", ms_of(*stop_time))
          : "The pool is not running here";
  return {Severity::error, "lease-lost",
          fmt::format("{}: {}. {}. {}", names.pool,
                      claimed ? fmt::format("{}{}", names.partner,
                                            taken_over ? " has taken it over" : " has committed a claim for it")
                              : fmt::format("its lease expired ({}), and {} may be waiting to take it over",
                                            problem.render(names), names.partner),
                      effect,
                      claimed ? "Run hapair why on that node"
                      : names.wording.corosync
                          ? fmt::format("Repair the cause (hapair status, corosync-quorumtool -s). The pool restarts "
                                        "when the partner agrees. If {0} is powered off, run: hapair confirm-down {0}",
                                        names.partner)
                          : std::string("Repair the cause (hapair status, hapair mailbox check). The pool restarts "
                                        "when the lease is renewed or the partner agrees"))};
}

Message LeaseSuspended::render(const Names& names) const {
  return {Severity::error, "lease-lost",
          fmt::format("{}: its lease expired ({}), and {} may be waiting to take it over. Taking its addresses down "
                      "until the witness answers. Repair the cause (hapair status, hapair mailbox check)",
                      names.pool, problem.render(names), names.partner)};
}

Message ResetAfterLostLease::render(const Names& names) const {
  return {Severity::error, "lease-lost",
          fmt::format("{}: the pool has not stopped within lease.stop_ms; resetting this node", names.pool)};
}

Message LeftUnderLease::render(const Names& names) const {
  return {Severity::error, "left-under-lease",
          fmt::format("{}: hapaird is stopping while the pool runs under a lease that {} has not cancelled. Start "
                      "hapaird within {:.0f} ms, or the watchdog resets this node",
                      names.pool, names.partner, ms_of(until_reset))};
}

Message MailboxLost::render(const Names& names) const {
  return {
      Severity::error, "mailbox-lost",
      fmt::format("{}too few mailbox disks are available ({}): {}. Run hapair mailbox check, and repair the disks "
                  "or their paths",
                  pool_prefix(names), ballot ? text_of(*ballot) : "no read completed",
                  claiming ? "the claim cannot be committed; retrying"
                           : "leases are unavailable, so a takeover after a node failure needs fencing, a reboot or "
                             "manual confirmation")};
}

Message MailboxBack::render(const Names& names) const {
  return {Severity::notice, "mailbox-answers",
          pool_prefix(names) + "a majority of the mailbox disks is available again"};
}

Message ClaimCommitted::render(const Names& names) const {
  return {Severity::notice,
          "claim-decided",
          fmt::format("{}: claim for epoch {} committed to the mailbox disks; the lease of {} expires within {:.0f} ms",
                      names.pool, epoch.value(), names.partner, ms_of(wait)),
          {{"wait_ms", fmt::format("{:.0f}", ms_of(wait))}}};
}

Message QuorumLost::render(const Names& names) const {
  const std::string what =
      effect == QuorumEffect::no_fence
          ? fmt::format(
                "cannot fence the owner or wait for its lease; retrying. If you know that it "
                "is down, run here: hapair takeover {} (this fences it)",
                names.pool)
      : effect == QuorumEffect::no_wait ? "cannot wait for the owner's lease; retrying"
      : effect == QuorumEffect::outvoted
          ? "leases and fencing of a silent node are unavailable, so a takeover after a node failure needs a reboot or "
            "an operator"
          : "leases are unavailable, so a takeover after a node failure needs fencing, a reboot or manual confirmation";
  return {Severity::error, "quorum-lost",
          fmt::format("{}: {}: {}. Run corosync-quorumtool -s, and repair Corosync or its links to the other nodes and "
                      "the quorum device",
                      names.pool, problem.render(names), what)};
}

Message StandbyQuorumLost::render(const Names& names) const {
  return {Severity::error, "quorum-lost",
          fmt::format("{}: if {} fails now, this node cannot take over automatically. Run corosync-quorumtool -s, and "
                      "repair the links to the other nodes and the quorum device",
                      problem.render(names), names.partner)};
}

Message QuorumBack::render(const Names& names) const {
  return {Severity::notice, "quorum-back",
          fmt::format("{}this node has quorum again (Corosync ring {})", pool_prefix(names), ring)};
}

Message QuorumWaitStarted::render(const Names& names) const {
  return {
      Severity::notice,
      "vigil",
      fmt::format(
          "{}: this node has quorum without {} (Corosync ring {}); if that lasts, its lease expires within {:.0f} ms{}",
          names.pool, names.partner, ring, ms_of(wait),
          late && fences ? ". It may have had quorum first, so a fence waits until its own would have ended" : ""),
      {{"wait_ms", fmt::format("{:.0f}", ms_of(wait))}, {"late", late ? "true" : "false"}}};
}

Message QuorumWaitBroken::render(const Names& names) const {
  return {
      Severity::notice, "vigil-broken",
      fmt::format("{}: restarting the wait for {}'s lease to expire: {}", names.pool, names.partner,
                  !check.quorate         ? std::string("this node has no quorum")
                  : check.partner_member ? fmt::format("{} is a member of Corosync ring {}", names.partner, check.ring)
                                         : std::string("this node changed rings or lost quorum in the meantime"))};
}

Message PartnerInRing::render(const Names& names) const {
  return {
      Severity::warning, "partner-in-ring",
      fmt::format("{}: {} is {}, but is a member of Corosync ring {}: {}it can renew its lease until it leaves the "
                  "ring. Check the rails, and hapaird and ccmd on that node{}",
                  names.pool, names.partner, heartbeat::text_of(verdict), ring,
                  fence_withheld ? "it is alive and will not be fenced; " : "",
                  fence_withheld ? fmt::format("; to fence it anyway, run here: hapair takeover {}", names.pool) : "")};
}

}  // namespace hapair::agent::msg
