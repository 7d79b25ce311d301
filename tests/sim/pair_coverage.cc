#include "tests/sim/pair_coverage.h"

#include <fmt/core.h>

#include <cstddef>
#include <set>
#include <string>

namespace hapair::sim {
namespace {

std::string pair_name(const std::string& first, const std::string& second) {
  return fmt::format("pair/{} + {}", first, second);
}

// A run has one arbiter, one set of devices and one action.
bool are_alternatives(const std::string& first, const std::string& second) {
  const std::size_t equals = first.find('=');
  return equals != std::string::npos && !first.starts_with("storage=") &&
         second.starts_with(first.substr(0, equals + 1));
}

}  // namespace

void count_pairs(const world::Schedule& schedule, Tally& tally) {
  const world::Plan& plan = schedule.plan();
  if (plan.features.empty()) return;
  std::set<std::string> items(plan.features.begin(), plan.features.end());
  for (std::size_t i = 0; i < schedule.acts_begun(); ++i) items.insert(plan.acts[i].kind);
  for (const std::string& first : items) {
    tally.add("combined/" + first);
    for (auto second = items.upper_bound(first); second != items.end(); ++second) tally.add(pair_name(first, *second));
  }
}

void print_pairs(const Tally& tally) {
  std::set<std::string> items;
  for (const auto& [name, count] : tally.under("combined/")) items.insert(name);
  std::size_t met = 0;
  std::size_t all = 0;
  std::string missing;
  for (const std::string& first : items) {
    for (auto second = items.upper_bound(first); second != items.end(); ++second) {
      if (are_alternatives(first, *second)) continue;
      ++all;
      if (tally.of(pair_name(first, *second)) > 0) {
        ++met;
      } else {
        missing += fmt::format("  not met: {} + {}\n", first, *second);
      }
    }
  }
  constexpr std::size_t kMostListed = 40;
  if (all > 0)
    fmt::print("features and events: {} of {} pairs met\n{}", met, all, all - met <= kMostListed ? missing : "");
}

}  // namespace hapair::sim
