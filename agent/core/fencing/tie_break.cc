#include "agent/core/fencing/tie_break.h"

#include <algorithm>

namespace hapair::agent {
namespace {

bool wins(const TieBreak& tie) {
  return tie.own.wait == tie.partner.wait ? tie.name_sorts_first : tie.own.wait < tie.partner.wait;
}
FenceTiming winner(const TieBreak& tie) { return wins(tie) ? tie.own : tie.partner; }
FenceTiming loser(const TieBreak& tie) { return wins(tie) ? tie.partner : tie.own; }

Duration losers_turn(const TieBreak& tie) {
  return std::max<Duration>(loser(tie).wait, winner(tie).wait + winner(tie).acting + kSplitMargin);
}

}  // namespace

Duration split_cycle(const TieBreak& tie) {
  if (tie.partner.acting.count() == 0) return {};
  return losers_turn(tie) + loser(tie).acting + kSplitMargin - winner(tie).wait;
}

// The turns are: the winner, the loser, and last a winner whose own link is down.
Duration split_delay(const TieBreak& tie) {
  if (tie.partner.acting.count() == 0) return {};  // the partner has no device that works in a split
  // An operator who configured the loser's delay has chosen the gap between the two nodes.
  const bool configured = tie.delay_configured && tie.own.wait > tie.partner.wait;
  if (wins(tie) || configured) return tie.own_link_down ? split_cycle(tie) : Duration{};
  return losers_turn(tie) - tie.own.wait;
}

}  // namespace hapair::agent
