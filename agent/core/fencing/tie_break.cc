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

Duration split_cycle(const TieBreak& tie) {
  return losers_turn(tie) + loser(tie).acting + kSplitMargin - winner(tie).wait;
}

}  // namespace

// The tie-break's winner fences first, then the loser. A winner whose own link is down waits until last.
Duration split_delay(const TieBreak& tie) {
  if (tie.partner.acting.count() == 0) return {};  // the partner has no device that works in a split
  if (wins(tie)) return tie.own_link_down ? split_cycle(tie) : Duration{};
  return losers_turn(tie) - tie.own.wait;
}

std::optional<Turns> turns_in(const TieBreak& tie, Instant silence_began) {
  if (tie.partner.acting.count() == 0 || tie.own.acting.count() == 0) return std::nullopt;
  const Duration skipped = wins(tie) && tie.own_link_down ? split_cycle(tie) : Duration{};
  return Turns{.first = silence_began + (wins(tie) ? Duration(tie.own.wait) : losers_turn(tie)) + skipped,
               .length = tie.own.acting,
               .period = split_cycle(tie)};
}

}  // namespace hapair::agent
