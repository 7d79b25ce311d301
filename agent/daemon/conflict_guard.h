// Keeps storage conflicts (conflicts.h) from doing harm. `hapair check` and a reload refuse them, but earlier releases
// accepted them, and a symbolic link can change later. "Earlier" and "later" pools refer to the configuration's order.
//
//  - No resource starts on a mailbox disk.
//  - Of two pools that need the same disk or address, the later one never starts that resource. The earlier one starts
//    it unless the later one still runs on either node.
//  - Of two pools that need the same mount point or namespace, the first to start on a node keeps it. The other pool's
//    agent is not called, because it would take the mount for its own.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "agent/config/agent_config.h"
#include "agent/core/model/model.h"
#include "agent/daemon/usage_records.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class ConflictGuard {
 public:
  using MayRunOnPartner = std::function<bool(PoolIndex)>;

  // The references outlive this.
  ConflictGuard(const AgentConfig& config, UsageRecords& records, MayRunOnPartner may_run_on_partner);

  // Must be called when the pools change.
  void refresh(Instant now, Resolver& resolver);
  // Takes the result of a search that began at `began`, unless it has a newer one.
  void take(Instant began, std::vector<Conflict> conflicts);
  // If the action must not run, returns the result to report in its place.
  std::optional<ActionResult> intercept(Instant now, ResourceId id, ResourceAction action, Resolver& resolver);
  // True if, on this node, `usage` resolves to something that belongs to a mailbox disk or to another pool.
  bool is_foreign(PoolIndex pool, const Usage& usage);
  [[nodiscard]] const std::vector<Conflict>& conflicts() const { return conflicts_; }

 private:
  bool started(const Conflict::User& user);
  bool forbids_start(const Conflict& conflict, ResourceId id);

  const AgentConfig& config_;
  UsageRecords& records_;
  MayRunOnPartner may_run_on_partner_;
  std::vector<Conflict> conflicts_;
  Instant refreshed_at_;
};

}  // namespace hapair::agent
