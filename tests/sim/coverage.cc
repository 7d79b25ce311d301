#include "tests/sim/coverage.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>

#include "agent/core/model/transitions.h"

namespace hapair::sim {

namespace {

// Rows that this world cannot take, or hardly: why, and what else tries them.
struct Untaken {
  agent::PoolState from;
  agent::PoolEvent event;
  std::string_view why;
};
constexpr Untaken kUntaken[] = {
    {agent::PoolState::acquiring, agent::PoolEvent::poisoned,
     "a write takes 2 ms here and is over before the next round of the CCM, which brings the poison; "
     "tests/unit/agent/core/engine_poison_test.cc takes it"},
    {agent::PoolState::unsettled, agent::PoolEvent::partner_wants,
     "the same page is tried as partner-holds and partner-vacant first, which lead to elsewhere, where the request is "
     "answered; it takes one that comes while both are held back, as by a poison"},
};

// In so many runs each row is taken that can be.
constexpr std::uint64_t kManyRuns = 100'000;

std::optional<std::string_view> known_why(const agent::Transition& row) {
  const auto known = std::ranges::find_if(
      kUntaken, [&row](const Untaken& untaken) { return untaken.from == row.from && untaken.event == row.event; });
  return known == std::end(kUntaken) ? std::nullopt : std::optional(known->why);
}

std::string why_not(const agent::Transition& row, std::uint64_t runs) {
  if (const auto known = known_why(row)) return fmt::format(" ({})", *known);
  if (runs < kManyRuns) return fmt::format(" (seldom: look for it with sim --runs {})", kManyRuns);
  return " (WHY? It can be taken no more, or the schedules do not lead there: say which in tests/sim/coverage.cc)";
}

}  // namespace

bool print_coverage(const Tally& tally) {
  const auto rows = agent::transitions();
  std::size_t taken = 0;
  bool explained = true;
  std::string all;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const agent::Transition& row = rows[i];
    const std::uint64_t count = tally.of(fmt::format("row/{}", i));
    if (count > 0) ++taken;
    if (count == 0 && tally.of("runs") >= kManyRuns && !known_why(row)) explained = false;
    all += fmt::format("  {:>12} {} + {} [{}] -> {}{}\n", count > 0 ? std::to_string(count) : "not taken",
                       text_of(row.from), text_of(row.event), text_of(row.guard), text_of(row.to),
                       count > 0 ? "" : why_not(row, tally.of("runs")));
  }
  fmt::print("transition table: {} of {} rows taken\n{}", taken, rows.size(), all);
  return explained;
}

}  // namespace hapair::sim
