#include "agent/health/takeover_checks.h"

#include <fmt/core.h>
#include <algorithm>
#include "agent/config/policy_config.h"
#include "agent/core/model/hold_cause.h"
#include "agent/core/model/inhibition.h"
#include "agent/core/model/transitions.h"
#include "agent/health/hold_list.h"
#include "ccm/base/enum_text.h"

namespace hapair::agent {
namespace {

using control::v1::PoolStatus;
using control::v1::StatusReply;

// For the partner, only what it publishes is known.
struct Taker {
  std::string name;
  bool offline = false;
  bool evacuating = false;
  bool manual = false;
  Advice enable_takeover{};  // the next step if `manual` is set
  unsigned faults = 0;
  bool has_devices = false;
  std::vector<std::string> unleased{};  // the other node's pools that it cannot take when a lease expires
};

bool has_inhibition(const StatusReply& status, Inhibited what) {
  return std::ranges::any_of(status.inhibitions(), [what](const auto& each) { return each.what() == what; });
}

Advice end_hold(const std::string& node) { return {run_on(node, "hapair enable takeover")}; }
Advice set_automatic(const std::string& node) {
  return {run_on(node, "hapair reload", "set takeover.automatic to true")};
}

Advice enable_here(const StatusReply& status, const HealthFacts& facts) {
  if (held_by_apply(status)) return {kFinishApply, true};
  return facts.automatic_takeover ? end_hold(status.node()) : set_automatic(status.node());
}

// The partner's heartbeat does not tell a hold from its configuration. Its report lists the holds, if there is one.
Advice enable_on_partner(const std::string& partner, const HealthFacts& facts) {
  const auto& holds = facts.partner_report.holds();
  if (std::ranges::count(holds, HoldCause::apply, cause_of<control::v1::Hold>) > 0) return {kFinishApply, true};
  if (std::ranges::count(holds, "no-takeover", &control::v1::Hold::kind) > 0) return end_hold(partner);
  return facts.automatic_takeover ? Advice{run_on(partner, "hapair health")} : set_automatic(partner);
}

Taker own_taker(const StatusReply& status, const HealthFacts& facts) {
  Taker taker{.name = status.node(),
              .offline = status.state() == NodeState::offline,
              .manual = !facts.automatic_takeover || has_inhibition(status, Inhibited::takeover),
              .enable_takeover = enable_here(status, facts),
              .faults = facts.local.faults.node,
              .has_devices = !status.fence_devices().empty()};
  // That finding says why, and does not pass by itself.
  const auto is_untested = [](const auto& finding) { return has_code(finding, "watchdog-untested"); };
  if (std::ranges::any_of(facts.partner_report.extras(), is_untested)) return taker;
  for (const PoolStatus& pool : status.pools()) {
    if (pool.partner_state() == PoolState::serving && !pool.armed()) taker.unleased.push_back(pool.name());
  }
  return taker;
}

Taker partner_taker(const StatusReply& status, const HealthFacts& facts) {
  const PartnerView& view = *facts.partner;
  Taker taker{.name = status.partner(),
              .offline = view.node_state == NodeState::offline,
              .evacuating = view.evacuating,
              .manual = view.no_takeover,
              .enable_takeover = enable_on_partner(status.partner(), facts),
              .faults = view.faults,
              .has_devices = view.fences_on_request};
  if (lacks_watchdog_test(status)) return taker;
  for (const PoolStatus& pool : status.pools()) {
    if (!view.lease.armed && pool.state() == PoolState::serving) taker.unleased.push_back(pool.name());
  }
  return taker;
}

void check_policy(const StatusReply& status, const Taker& taker, Findings& findings) {
  const std::string& node = taker.name;
  if (taker.offline && node == status.node()) {
    findings.add("node-offline", node, {.detail = status.reason(), .advice = {status.to_do()}});
  } else if (taker.offline) {
    findings.add("node-offline", node, {.advice = {run_on(node, "hapair health")}});
  } else if (taker.evacuating) {
    findings.add("node-evacuating", node);
  } else if (std::ranges::count(status.standby(), node) > 0) {
    findings.add("node-standby", node);
  }
  if (taker.manual && status.arbiter() != ArbiterKind::pacemaker)
    findings.add("takeover-disabled", node, {.advice = taker.enable_takeover});
}

// Both are empty if the node can fence.
struct FenceGap {
  std::string reason;
  Advice repair;
};

FenceGap fence_gap(const StatusReply& status, const Taker& taker) {
  const std::string& node = taker.name;
  if (!taker.has_devices)
    return {"it has no fence device", {run_on(node, "hapair reload", "add a device to fencing.devices")}};
  if ((taker.faults & NodeFaults::kFenceLimit) != 0)
    return {"it has reached fencing.limit",
            {run_on(node, "hapair why", "wait until the limit's window has passed; to see the last fence"), true}};
  if ((taker.faults & NodeFaults::kCannotFence) != 0)
    return {"none of its fence devices can stop a dead node", {repair_fence_device(status, node)}};
  return {};
}

void check_proof(const StatusReply& status, const Taker& taker, Findings& findings) {
  const std::string& node = taker.name;
  const auto [no_fence, repair] = fence_gap(status, taker);
  const bool mailbox = status.arbiter() == ArbiterKind::mailbox;
  if (!mailbox && status.arbiter() != ArbiterKind::corosync) {
    constexpr unsigned kAwaitsTest = NodeFaults::kCannotFence | NodeFaults::kUnconfirmedDevice;
    if ((taker.faults & kAwaitsTest) == kAwaitsTest) {
      findings.add("no-confirmed-fence", node);
    } else if (!no_fence.empty()) {
      findings.add("cannot-fence", node, {.detail = no_fence, .advice = repair});
    }
    return;
  }
  // The owner offers a lease, so the cause is usually on its side.
  const Advice inspect{mailbox ? "hapair mailbox check" : "corosync-quorumtool"};
  for (const std::string& pool : taker.unleased) {
    findings.add(no_fence.empty() ? FindingCode("no-lease") : FindingCode("no-lease-no-fence"), node,
                 {.pool = pool, .detail = no_fence, .advice = inspect});
  }
}

}  // namespace

bool lacks_watchdog_test(const StatusReply& status) {
  return status.ccm().watchdog().awaits_test() &&
         (status.arbiter() == ArbiterKind::mailbox || status.arbiter() == ArbiterKind::corosync);
}

void check_own_mailbox(const StatusReply& status, const LocalFacts& facts, Findings& findings) {
  if (2 * status.mailbox_troubles_size() <= facts.voting_disks) return;
  const std::string& node = status.node();
  const FenceGap gap =
      fence_gap(status, {.name = node, .faults = facts.faults.node, .has_devices = !status.fence_devices().empty()});
  if (!gap.reason.empty()) findings.add("too-few-mailbox-disks", node, {.detail = gap.reason});
}

void check_takeovers(const StatusReply& status, const HealthFacts& facts, Findings& findings) {
  if (has_inhibition(status, Inhibited::maintenance)) findings.add("node-maintenance", status.node());
  if (has_inhibition(status, Inhibited::partner_maintenance)) findings.add("node-maintenance", status.partner());
  std::vector<Taker> takers{own_taker(status, facts)};
  if (partner_reports(status, facts)) takers.push_back(partner_taker(status, facts));
  for (const Taker& taker : takers) {
    check_policy(status, taker, findings);
    if (status.arbiter() != ArbiterKind::pacemaker) check_proof(status, taker, findings);
  }
}

}  // namespace hapair::agent
