#include "agent/health/replication_checks.h"

#include <fmt/core.h>
#include "agent/core/model/copy_state.h"
#include "agent/core/model/health_level.h"
#include "ccm/base/enum_text.h"

namespace hapair::agent {
namespace {

using control::v1::Replication;

bool names_current_copy(const std::string& copy) { return copy == CopyState::current || copy == CopyState::sole; }

std::string link_advice(const Replication& shown) {
  if (shown.linked() || shown.problem() == kCopiesConnecting) return "wait while DRBD connects the copies";
  return with_detail("repair the replication link", shown.problem());
}

void check_copy(const control::v1::PoolStatus& pool, const std::string& node, bool own, Findings& findings) {
  const Replication& shown = pool.replication();
  const std::string& copy = own ? shown.copy() : shown.partner_copy();
  const std::string& other = own ? shown.partner_copy() : shown.copy();
  const std::string& name = pool.name();
  const auto block = [&](const std::string& text, const std::string& next_step) {
    findings.alarm(Effect::blocks,
                   {"replication", node, fmt::format("the copy of {} on {} {}", name, node, text), next_step, name});
  };
  if (copy == CopyState::none) {
    block("is not replicated by its hapaird",
          run_on("", "hapair apply", "upgrade " + node + " to hapair 0.3.0 or later"));
  } else if (own && shown.unsupported()) {
    block(with_detail("cannot be used", shown.problem()),
          "remove the package drbd-dkms from " + node + ", and reboot it");
  } else if (copy == CopyState::absent && pool.highest_epoch() == 0 && !names_current_copy(other)) {
    block("has not been created", run_on(node, "hapair drbd create " + name));
  } else if (copy == CopyState::absent) {
    block(own ? with_detail("has no working disk", shown.problem()) : "has no working disk",
          run_on(node, "hapair drbd create " + name,
                 "wait 20 s for hapaird to attach it; otherwise replace the disk if it has failed"));
  } else if (shown.has_resync_percent() && copy == CopyState::stale) {
    block("is being resynchronized", "wait; hapair pool list shows the progress");
  } else if (!names_current_copy(copy) && !shown.split_brain()) {
    block(copy == CopyState::stale ? "is out of date" : "may have missed writes",
          names_current_copy(other)
              ? link_advice(shown)
              : "connect both copies. For a new pool, see hapair drbd first; if a copy is lost, hapair drbd accept");
  }
}

}  // namespace

void check_replication(const control::v1::StatusReply& status, Findings& findings) {
  for (const control::v1::PoolStatus& pool : status.pools()) {
    if (!pool.has_replication()) continue;
    const Replication& shown = pool.replication();
    const std::string& name = pool.name();
    if (shown.writes_held())
      findings.alarm(Effect::none,
                     {"replication", status.node(), "writes to " + name + " are held",
                      status.to_do().empty() ? run_on(status.node(), "hapair why") : status.to_do(), name});
    if (shown.split_brain() || (shown.copy() == CopyState::sole && shown.partner_copy() == CopyState::sole)) {
      findings.alarm(Effect::blocks,
                     {"replication", "", "both copies of " + name + " were written separately (split brain)",
                      run_on("", "hapair drbd discard " + name, "go to the node whose changes you can give up"), name});
    }
    check_copy(pool, status.node(), true, findings);
    if (shown.has_partner_copy()) check_copy(pool, status.partner(), false, findings);
    if (!shown.linked() && shown.copy() == CopyState::current && shown.partner_copy() == CopyState::current)
      findings.warn(Effect::endangers,
                    {"replication", "", "the replication link of " + name + " is down", link_advice(shown), name});
    if (!shown.eligible() && shown.copy() == CopyState::current) {
      findings.alarm(Effect::blocks, {"replication", status.node(),
                                      fmt::format("{} has not confirmed that the copy of {} on {} is current",
                                                  status.partner(), name, status.node()),
                                      run_on(status.partner(), "hapair status", "if it is up"), name});
    }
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
