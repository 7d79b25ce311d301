// Connects PoisonGiver and PoisonTaker with the rails, hapaird, the watchdog and sysrq. It informs hapaird through
// PoisonSelfLayout in the observation ring's header. It runs in ccmd's real-time loop.
#pragma once

#include <cstdint>
#include <span>

#include "ccm/base/ids.h"
#include "ccm/base/time.h"
#include "ccm/config/pair_config.h"
#include "ccm/daemon/watchdog_keeper.h"
#include "ccm/link/rail.h"
#include "ccm/poison/giver.h"
#include "ccm/poison/taker.h"
#include "ccm/server/client_registry.h"
#include "ccm/watchdog/sysrq.h"
#include "ccm/wire/poison.h"

namespace hapair::ccm {

class PoisonKeeper {
 public:
  // All references must outlive this.
  PoisonKeeper(const PairConfig& config, const Clock& clock, Incarnation own, WatchdogKeeper& watchdog,
               const SysrqTrigger& sysrq);

  // Call after Rail::turn() and before the pages are published. Returns true if answer() has changed and must be
  // published now.
  bool turn(Instant now, std::span<Rail> rails, const AgentPoisonState& agent);

  [[nodiscard]] PoisonAnswerLayout answer() const { return taker_.answer(); }
  [[nodiscard]] PoisonSelfLayout self() const;

 private:
  void take_orders(Instant now, std::span<Rail> rails);
  void carry_out(Instant now);
  void give_order(Instant now, std::span<Rail> rails);
  void tell(const PoisonAnswerLayout& before) const;

  NodeName partner_;
  Duration bound_;
  const Clock* clock_;
  WatchdogKeeper* watchdog_;
  const SysrqTrigger* sysrq_;
  PoisonTaker taker_;
  PoisonGiver giver_;
};

}  // namespace hapair::ccm
