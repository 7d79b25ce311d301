// Restores the pair after a drill, on the observer: switches a fenced partner on, and gives back pools that do not
// return automatically.
//
// Recovery takes each step once, logs it, and respects the operator's inhibitions. It never powers on during a fence:
// an "on" between the "off" of two outlets would confirm the fence of a server that never stopped.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "agent/config/agent_config.h"
#include "agent/tools/client/contact.h"
#include "agent/tools/drills/partner_power.h"
#include "agent/tools/drills/readiness.h"
#include "ccm/base/time.h"

namespace hapair::drills {

// True if hapaird's status shows a claim, so that a fence may be in progress.
bool may_be_fencing(const Status& status);
// If hapaird does not answer, assume for this long that it may still be fencing.
inline constexpr Duration kSilenceTimeout = std::chrono::seconds(15);

class Recovery {
 public:
  using Notify = std::function<void(const std::string&)>;

  // Considers only fences after `since`. `owes_power` means that the drill powered the partner off, and may not have
  // powered it on again.
  Recovery(const cli::Common& common, const agent::AgentConfig& config, Instant since, bool owes_power, Notify tell);
  // Checks the pair and takes the next step. Returns true if the partner is alive and has its pools, or an operator has
  // intervened. Safe to repeat.
  bool look();
  // Repeats look() until it returns true or `wait_limit` ends.
  void until_well(Duration wait_limit);

 private:
  void give_power(const control::v1::FenceStatus& fence);
  void send_home(const Status& status);

  cli::Common common_;
  std::string partner_;
  Duration goes_by_itself_;  // the automatic giveback delay
  PartnerPower power_;
  Notify notify_;
  SystemClock clock_;
  std::int64_t fence_seen_ns_;  // the end of the last fence after which power was restored
  bool owes_power_;
  std::set<std::string> asked_;  // pools whose giveback was asked for
  std::optional<Instant> alive_since_;
  std::optional<Instant> silent_since_;  // when the local hapaird stopped answering
  Instant next_;
};

// Gives back the partner's pools that are served here, and waits for those that are still starting.
std::expected<void, std::string> send_pools_home(const cli::Common& common, const std::string& partner,
                                                 Duration wait_limit);

}  // namespace hapair::drills
