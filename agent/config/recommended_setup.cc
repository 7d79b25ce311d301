#include "agent/config/recommended_setup.h"

#include <algorithm>

#include "agent/config/fence_type.h"
#include "agent/config/forecast_facts.h"
#include "agent/config/gate_cover.h"
#include "agent/config/reservation_config.h"
#include "agent/types/drbd/drbd_config.h"
#include "ccm/base/join.h"

namespace hapair::agent {

std::string SetupMatch::text() const {
  return lacks.empty() ? "Setup: " + name : "Setup: other. For " + name + ", it lacks " + joined(lacks) + ".";
}

SetupMatch nearest_setup(const AgentConfig& config) {
  SetupMatch match;
  const auto need = [&match](bool has, const std::string& what) {
    if (!has) match.lacks.push_back(what);
  };
  const bool replicated = has_drbd_pool(config.pools);
  const bool leased = config.arbiter == ArbiterKind::mailbox;
  need(std::ranges::any_of(config.fencing.devices, switches_power), "a BMC");
  if (!replicated && !leased && std::ranges::any_of(config.pools, is_reserved)) {
    match.name = "reserved-disks";
    for (const PoolConfig& pool : config.pools) need(is_reserved(pool), "a reservation in " + pool.name.text());
    need(std::ranges::any_of(config.fencing.devices, preempts_disks), R"(a fence device of type "scsi")");
    need(config.arbiter == ArbiterKind::none, R"(the arbiter "none")");
  } else {
    match.name = replicated ? "drbd-witness" : "mailbox-disk";
    need(has_mailbox_disk(config), replicated ? "a witness disk" : "a mailbox disk");
    need(config.pair.watchdog || (replicated && gate_bypass(config.pools).empty()), "a watchdog");
    need(leased, R"(the arbiter "mailbox")");
  }
  need(config.takeover.automatic, "takeover.automatic");
  return match;
}

}  // namespace hapair::agent
