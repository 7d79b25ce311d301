// Messages about leases, the mailbox disks and Corosync's quorum.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "agent/core/arbiter/ownership_ballot.h"
#include "agent/core/arbiter/quorum_lease.h"
#include "agent/core/messages/message.h"
#include "ccm/base/time.h"
#include "heartbeat/verdict.h"

namespace hapair::agent::msg {

enum class LeaseCause : std::uint8_t {
  no_watchdog,
  untested_watchdog,
  terms_changed,
  not_renewed,
  hapaird_stopping,
  partner_leaving,
  partner_without_leases,
  arbiter_changed,
  different_arbiter,
  // Mailbox disks:
  not_compared,
  too_few_disks,
  // Corosync:
  unusable_quorum,  // detail: LeasePreconditions::problem
  configuration_unread,
  corosync_silent,
  no_quorum,  // detail: the ring
};

// What a missing quorum prevents.
enum class QuorumEffect : std::uint8_t { no_fence, no_wait, outvoted, no_leases };

struct LeaseProblem {
  LeaseCause cause{};
  std::string detail{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct LeaseStarted {
  Duration takeover_wait{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct LeaseGivenUp {
  LeaseProblem problem{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct NoLease {
  LeaseProblem problem{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct LeaseLost {
  LeaseProblem problem{};
  bool claimed = false;
  bool taken_over = false;
  std::optional<Duration> stop_time{};  // empty: nothing of the pool runs here
  [[nodiscard]] Message render(const Names& names) const;
};

struct LeaseSuspended {
  LeaseProblem problem{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct ResetAfterLostLease {
  [[nodiscard]] Message render(const Names& names) const;
};

struct LeftUnderLease {
  Duration until_reset{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct MailboxLost {
  std::optional<BallotOutcome::Kind> ballot{};
  bool claiming = false;
  [[nodiscard]] Message render(const Names& names) const;
};

struct MailboxBack {
  [[nodiscard]] Message render(const Names& names) const;
};

struct ClaimCommitted {
  Epoch epoch{};
  Duration wait{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct QuorumLost {
  LeaseProblem problem{};
  QuorumEffect effect{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct StandbyQuorumLost {
  LeaseProblem problem{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct QuorumBack {
  std::string_view ring{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct QuorumWaitStarted {
  std::string_view ring{};
  Duration wait{};
  bool late = false;  // the partner may have had quorum first
  bool fences = false;
  [[nodiscard]] Message render(const Names& names) const;
};

struct QuorumWaitBroken {
  const QuorumCheck& check;
  [[nodiscard]] Message render(const Names& names) const;
};

struct PartnerInRing {
  heartbeat::Verdict verdict{};
  std::string_view ring{};
  bool fence_withheld = false;
  [[nodiscard]] Message render(const Names& names) const;
};

}  // namespace hapair::agent::msg
