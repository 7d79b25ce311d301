// What a drill may leave behind on the observer's side, whoever is left to mend it: a partner that was fenced for it
// and is without power, and pools that do not go home by themselves.
//
// It does each thing once, tells it in the node's records, and leaves alone what an operator has forbidden anything
// about. Nothing is switched on while a fence is under way: "on" between the offs of two outlets would let the fence be
// confirmed of a machine that never stopped.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "agent/client/contact.h"
#include "agent/config/agent_config.h"
#include "agent/drills/partner_power.h"
#include "agent/render/json.h"
#include "ccm/base/time.h"

namespace hapair::drills {

// By hapaird's status: a pool is claimed here, so the partner may be fenced at this moment.
bool may_be_fencing(const cli::Json& status);
// How long a hapaird that does not answer may still have a fence under way.
inline constexpr Duration kSilencePatience = std::chrono::seconds(15);

class Recovery {
 public:
  using Tell = std::function<void(const std::string&)>;

  // Of what happened since the drill began, at `since`. `owes_power`: it has switched the partner off itself, and may
  // not have switched it on again.
  Recovery(const cli::Common& common, const agent::AgentConfig& config, Instant since, bool owes_power, Tell tell);
  // A look at the pair, and what it needs now. True: the partner is alive and has its pools, or an operator is at work.
  // May be called as often as one likes.
  bool look();
  // Looks again and again until then, or until the time is over.
  void until_well(Duration patience);

 private:
  void give_power(const cli::Json& status);
  void send_home(const cli::Json& pools);

  cli::Common common_;
  std::string partner_;
  Duration goes_by_itself_;  // so long after the partner is back
  PartnerPower power_;
  Tell tell_;
  SystemClock clock_;
  std::int64_t fence_seen_ns_;  // power was given back after the one that ended then
  bool owes_power_;
  std::set<std::string> asked_;  // pools whose giveback was asked for
  std::optional<Instant> alive_since_;
  std::optional<Instant> silent_since_;  // this node's hapaird
  Instant next_;
};

// An operator's giveback of the partner's pools that are served here; those that are on their way here are waited for.
std::expected<void, std::string> send_pools_home(const cli::Common& common, const std::string& partner,
                                                 Duration patience);

}  // namespace hapair::drills
