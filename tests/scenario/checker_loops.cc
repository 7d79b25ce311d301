// While a fault persists and nobody intervenes, fences, resets and moves come to an end.
#include <fmt/core.h>

#include <array>

#include "tests/scenario/checker.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

class Loops final : public Checker {
 public:
  Loops(Instant until, LoopBounds bounds) : until_(until), bounds_(bounds) {}

  void after_event(World& world) override {
    if (world.now() > until_) return;
    for (NodeIndex n = 0; n < World::kNodes; ++n) {
      const bool booted = boots_.at(n) != 0 && world.boots(n) != boots_.at(n);
      boots_.at(n) = world.boots(n);
      if (booted && ++restarts_.at(n) == bounds_.restarts + 1)
        world.violation(fmt::format("{} was fenced or reset more than {} times", world.name(n), bounds_.restarts));
      for (agent::PoolIndex pool = 0; pool < world.pools(); ++pool) {
        if (!world.has_all(n, pool) || std::exchange(server_.at(pool), n).value_or(n) == n) continue;
        if (++moves_.at(pool) == bounds_.moves + 1)
          world.violation(fmt::format("{} has moved more than {} times", world.plan(pool).name.view(), bounds_.moves));
      }
    }
  }

 private:
  Instant until_;
  LoopBounds bounds_;
  std::array<std::uint64_t, 2> boots_{};
  std::array<int, 2> restarts_{};
  std::array<std::optional<NodeIndex>, kAllPools> server_{};
  std::array<int, kAllPools> moves_{};
};

}  // namespace

std::unique_ptr<Checker> loop_checker(Instant until, LoopBounds bounds) {
  return std::make_unique<Loops>(until, bounds);
}

}  // namespace hapair::world
