// A fence is begun only by a claim that is on the asker's disk, never of a partner that is well and in touch, or is
// only silent while Corosync has it, and its answer proves something only until the partner is back, and only while
// nothing that runs is seen of the partner.
#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "tests/scenario/checker.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

using heartbeat::Verdict;

// By then whoever was not seen for a while is seen again, and a claim against it is withdrawn.
constexpr Duration kSeenAgain = seconds(1);
// By then a look has shown how Corosync stands, and every earlier one is older than any lease of the worlds.
constexpr Duration kCorosyncKnown = seconds(6);

bool shows_it_running(Verdict verdict) {
  switch (verdict) {
    case Verdict::alive:
    case Verdict::storage_stalled:
    case Verdict::agent_hung:
    case Verdict::hung:
    case Verdict::ccm_restarted:
    case Verdict::leaving:
    case Verdict::interconnect_lost:
    case Verdict::unproven:
      return true;
    case Verdict::unknown:
    case Verdict::rebooted:
    case Verdict::panicked:
    case Verdict::ccm_gone:  // its host answers; that this one ever ran is not known
    case Verdict::unreachable:
      return false;
  }
  return false;
}

class Fences final : public Checker {
 public:
  void on_round(World& world, NodeIndex asker) override {
    const agent::Engine* engine = world.engine(asker);
    if (engine == nullptr) return;
    for (agent::PoolIndex pool = 0; pool < engine->config().pools.size(); ++pool) {
      if (engine->pool_report(pool).state != agent::PoolState::fencing ||
          claim_on_disk(world, asker, pool).value() != 0)
        continue;
      world.violation(fmt::format("{} fences its partner for {} and its claim is not on disk", world.name(asker),
                                  world.plan(pool).name.view()));
    }
  }

  void on_fence(World& world, NodeIndex asker) override {
    const agent::Engine* engine = world.engine(asker);
    // An operator who forces it, or decides without seeing the partner, answers for that.
    if (world.forced(asker) || world.taken_blindly() || fence_was_requested(world, asker)) return;
    if (engine->assessment().verdict == Verdict::alive) {
      world.violation(fmt::format("{} fences its partner while it sees it alive", world.name(asker)));
    }
    if (engine->assessment().verdict == Verdict::unreachable && withheld_since_[asker] &&
        world.now() - *withheld_since_[asker] >= kCorosyncKnown) {
      world.violation(fmt::format(
          "{} fences its partner, which is only silent, and Corosync there has it, or no quorum", world.name(asker)));
    }
    if (in_touch_since_ && world.now() - *in_touch_since_ >= kSeenAgain) {
      world.violation(fmt::format("{} fences its partner, which is well and in touch for {:.0f} ms\n{}",
                                  world.name(asker), ms_of(world.now() - *in_touch_since_), world.describe()));
    }
  }

  // A node asks to be fenced only for a pool that it failed to stop, and only when it serves no other.
  void on_published(World& world, NodeIndex node, const ccm::AgentBlockLayout& block) override {
    const auto view =
        agent::read_block(block, {world.plan(0).name, world.plan(1).name}, world.engine(node)->extension());
    if (!view || std::ranges::none_of(view->pools, &agent::PartnerPool::wants_fence)) return;
    for (const agent::PartnerPool& pool : view->pools) {
      if (pool.state == agent::PoolState::serving && !world.forced(node) && !asked_[node])
        world.violation(fmt::format("{} asks to be fenced while it serves a pool", world.name(node)));
    }
    asked_[node] = true;
  }

  void after_event(World& world) override {
    for (NodeIndex n = 0; n < World::kNodes; ++n) {
      if (!world.corosync_withholds(n)) {
        withheld_since_[n].reset();
      } else if (!withheld_since_[n]) {
        withheld_since_[n] = world.now();
      }
    }
    if (!world.in_touch()) {
      in_touch_since_.reset();
    } else if (!in_touch_since_) {
      in_touch_since_ = world.now();
    }
    for (NodeIndex n = 0; n < World::kNodes; ++n) {
      const bool back = in_touch_since_ && world.rail_works() &&
                        world.now() - std::max(*in_touch_since_, confirmed_at_[n].value_or(Instant())) >= kSeenAgain;
      if (back || !world.powered(n)) confirmed_at_[n].reset();
    }
    // Whoever reads what was told may have taken it away.
    const std::vector<Told>& told = world.told();
    if (told.size() < read_) read_ = 0;
    for (; read_ < told.size(); ++read_) look_at(world, told[read_]);
  }

 private:
  static Epoch claim_on_disk(const World& world, NodeIndex node, agent::PoolIndex pool) {
    const auto& disk = world.relied_on(node);
    if (!disk) return {};
    const auto it = std::ranges::find(disk->pools, world.plan(pool).name, &agent::PoolDurable::pool);
    return it == disk->pools.end() ? Epoch() : it->claim;
  }

  static bool stopped_at_partner(const World& world, const Told& told) {
    for (agent::PoolIndex pool = 0; pool < kAllPools; ++pool) {
      if (world.plan(pool).name == told.record.pool && world.has_any(1 - told.node, pool)) return false;
    }
    return true;
  }

  void look_at(World& world, const Told& told) {
    if (told.record.kind == "fence-confirmed") confirmed_at_[told.node] = world.now();
    const auto permit = std::ranges::find(told.record.fields, "permit", &std::pair<std::string, std::string>::first);
    const bool fenced =
        told.record.kind == "permit" && permit != told.record.fields.end() && permit->second == "fenced";
    const agent::Engine* engine = world.engine(told.node);
    if (!fenced || engine == nullptr || !engine->last_fence() || engine->last_fence()->by_operator) return;
    const std::string name = world.name(told.node);
    const bool by_partner = engine->last_fence()->by_partner;
    if (by_partner && !stopped_at_partner(world, told)) {
      world.violation(fmt::format("{} takes {} by poison while something of it runs on its partner", name,
                                  told.record.pool.view()));
    }
    // A frozen partner cannot write to disks that were taken from it.
    const heartbeat::Assessment& seen = engine->assessment();
    const bool harmless = engine->last_fence()->by_disks &&
                          (seen.verdict == Verdict::hung || seen.verdict == Verdict::leaving || seen.deaf_since);
    if (!by_partner && !harmless && shows_it_running(engine->assessment().verdict)) {
      world.violation(fmt::format("{} takes {} by a fence while it sees its partner {}", name, told.record.pool.view(),
                                  text_of(engine->assessment().verdict)));
    }
    if (!confirmed_at_[told.node])
      world.violation(
          fmt::format("{} takes {} by a fence from before its partner's return", name, told.record.pool.view()));
  }

  std::array<std::optional<Instant>, World::kNodes> confirmed_at_{};
  std::optional<Instant> in_touch_since_;
  std::array<std::optional<Instant>, World::kNodes> withheld_since_{};
  std::array<bool, World::kNodes> asked_{};
  std::size_t read_ = 0;
};

}  // namespace

bool fence_was_requested(const World& world, NodeIndex asker) {
  const auto& view = world.engine(asker)->partner();
  if (world.engine(asker)->partner_wants_fence()) return true;
  return view && std::ranges::any_of(view->pools, &agent::PartnerPool::wants_fence);
}

std::unique_ptr<Checker> fence_checker() { return std::make_unique<Fences>(); }

}  // namespace hapair::world
