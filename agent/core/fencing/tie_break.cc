#include "agent/core/fencing/tie_break.h"

#include <algorithm>

namespace hapair::agent {

// The turns are: the winner, the loser, and last a winner whose own link is down.
Duration split_delay(const TieBreak& tie) {
  if (tie.partner.acting.count() == 0) return {};  // the partner has no device that works in a split
  const bool wins = tie.own.wait == tie.partner.wait ? tie.name_sorts_first : tie.own.wait < tie.partner.wait;
  const FenceTiming& winner = wins ? tie.own : tie.partner;
  const FenceTiming& loser = wins ? tie.partner : tie.own;
  const Duration losers_turn = std::max<Duration>(loser.wait, winner.wait + winner.acting + kSplitMargin);
  const Duration link_down_delay = losers_turn + loser.acting + kSplitMargin - winner.wait;
  // An operator who configured the loser's delay has chosen the gap between the two nodes.
  const bool configured = tie.delay_configured && loser.wait > winner.wait;
  if (wins || configured) return tie.own_link_down ? link_down_delay : Duration{};
  return losers_turn - loser.wait;
}

}  // namespace hapair::agent
