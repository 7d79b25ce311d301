#include "agent/health/replication_checks.h"

#include <fmt/core.h>
#include "agent/core/model/copy_state.h"
#include "agent/core/model/health_level.h"
#include "ccm/base/enum_text.h"

namespace hapair::agent {
namespace {

using control::v1::Replication;

bool names_current_copy(const std::string& copy) { return copy == CopyState::current || copy == CopyState::sole; }

Advice link_advice(const Replication& shown) {
  if (shown.linked() || shown.connecting()) return {"wait while DRBD connects the copies", true};
  return {with_detail("repair the replication link", shown.problem())};
}

void check_copy(const control::v1::PoolStatus& pool, const std::string& node, bool own, Findings& findings) {
  const Replication& shown = pool.replication();
  const std::string& copy = own ? shown.copy() : shown.partner_copy();
  const std::string& other = own ? shown.partner_copy() : shown.copy();
  Particulars about{.pool = pool.name(), .detail = own ? shown.problem() : ""};
  if (copy == CopyState::none) return findings.add("copy-not-replicated", node, about);
  if (own && shown.unsupported()) return findings.add("copy-unsupported", node, about);
  if (copy == CopyState::absent && pool.highest_epoch() == 0 && !names_current_copy(other))
    return findings.add("copy-not-created", node, about);
  if (copy == CopyState::absent) return findings.add("copy-without-disk", node, about);
  if (shown.has_resync_percent() && copy == CopyState::stale) return findings.add("copy-resyncing", node, about);
  if (names_current_copy(copy) || shown.split_brain()) return;
  about.advice =
      names_current_copy(other)
          ? link_advice(shown)
          : Advice{"connect both copies. For a new pool, see hapair drbd first; if a copy is lost, hapair drbd accept"};
  findings.add(copy == CopyState::stale ? FindingCode("copy-stale") : FindingCode("copy-unknown"), node, about);
}

}  // namespace

void check_replication(const control::v1::StatusReply& status, Findings& findings) {
  for (const control::v1::PoolStatus& pool : status.pools()) {
    if (!pool.has_replication()) continue;
    const Replication& shown = pool.replication();
    const std::string& name = pool.name();
    const std::string& node = status.node();
    if (shown.writes_held()) {
      findings.add("writes-held", node,
                   {.pool = name, .advice = {status.to_do().empty() ? run_on(node, "hapair why") : status.to_do()}});
    }
    if (shown.split_brain() || (shown.copy() == CopyState::sole && shown.partner_copy() == CopyState::sole))
      findings.add("split-brain", node, {.pool = name});
    check_copy(pool, status.node(), true, findings);
    if (shown.has_partner_copy()) check_copy(pool, status.partner(), false, findings);
    if (!shown.linked() && shown.copy() == CopyState::current && shown.partner_copy() == CopyState::current)
      findings.add("replication-link", node, {.pool = name, .advice = link_advice(shown)});
    if (!shown.eligible() && shown.copy() == CopyState::current) findings.add("copy-unconfirmed", node, {.pool = name});
  }
}

std::string replication_summary(const control::v1::PoolStatus& pool) {
  if (!pool.has_replication()) return {};
  const Replication& shown = pool.replication();
  if (shown.writes_held()) return "writes held";
  if (shown.split_brain()) return "split brain";
  if (shown.has_resync_percent()) return fmt::format("resync {} %", static_cast<int>(shown.resync_percent()));
  if (!shown.linked()) return "disconnected";
  return shown.copy() == CopyState::current ? "in sync" : "one copy";
}

}  // namespace hapair::agent
