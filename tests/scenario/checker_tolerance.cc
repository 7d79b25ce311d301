// No destructive step starts against a partner that is known to be back, or within the silence timeout of the last time
// that both nodes were healthy and connected.
#include <fmt/core.h>

#include <array>

#include "tests/scenario/checker.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

using heartbeat::Verdict;

constexpr Duration kReconnect = seconds(1);

class Tolerance final : public Checker {
 public:
  void on_fence(World& world, NodeIndex asker) override {
    if (world.forced(asker) || fence_was_requested(world, asker)) return;
    const agent::Engine& engine = *world.engine(asker);
    const Verdict verdict = engine.assessment().verdict;
    const bool back = verdict == Verdict::interconnect_lost || verdict == Verdict::leaving || verdict == Verdict::alive;
    if (world.taken_blindly() && !agent::is_silent(verdict)) return;  // an operator's decision
    if (back && !engine.assessment().deaf_since) {
      world.violation(fmt::format("{} fences a partner that is back ({})", world.name(asker), text_of(verdict)));
    }
    // A round that began for stalled storage goes on if the partner then falls silent.
    if (stalled_at_.at(asker) <= healthy_at_ && verdict != Verdict::storage_stalled &&
        world.now() - healthy_at_ < engine.config().policy.silence) {
      world.violation(fmt::format("{} fences its partner after only {:.0f} ms", world.name(asker),
                                  ms_of(world.now() - healthy_at_)));
    }
  }

  void after_event(World& world) override {
    if (!world.in_touch()) disturbed_at_ = world.now();
    if (world.now() - disturbed_at_ >= kReconnect) healthy_at_ = world.now();
    for (NodeIndex node = 0; node < World::kNodes; ++node) {
      const agent::Engine* engine = world.engine(node);
      if (engine != nullptr && engine->config().policy.storage_stalled &&
          engine->assessment().verdict == Verdict::storage_stalled) {
        stalled_at_.at(node) = world.now();
      }
    }
  }

 private:
  Instant disturbed_at_;
  Instant healthy_at_;
  std::array<Instant, World::kNodes> stalled_at_{};
};

}  // namespace

std::unique_ptr<Checker> tolerance_checker() { return std::make_unique<Tolerance>(); }

}  // namespace hapair::world
