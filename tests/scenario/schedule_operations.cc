// Gives a share of the seeds an operator who does daily work while the faults happen.
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <random>
#include <utility>

#include "tests/scenario/schedule.h"

namespace hapair::world {
namespace {

using Kind = agent::OperatorCommand::Kind;

class OperationDrawer {
 public:
  explicit OperationDrawer(std::uint64_t seed) : random_(seed ^ 0x6f706572617465ULL) {}

  std::size_t pick(std::size_t below) { return std::uniform_int_distribution<std::size_t>(0, below - 1)(random_); }

  // One job, as one to three acts.
  std::vector<Act> job() {
    pool_ = pick(2);
    switch (pick(9)) {
      case 0:
        return {command(Kind::stop_pool, "pool stop"), command(Kind::start_pool, "pool start")};
      case 1:
        return {command(Kind::move_pool, "pool move"), command(Kind::clear_pool, "pool clear")};
      case 2:
        return {command(Kind::maintain_pool, "pool maintenance on"),
                command(Kind::resume_pool, "pool maintenance off")};
      case 3:
        return {command(Kind::standby_on, "standby on"), command(Kind::standby_off, "standby off")};
      case 4:
        return {command(Kind::restart_resource, "resource restart"),
                command(Kind::cleanup_resource, "resource cleanup")};
      case 5:
        return {break_lun(), reload()};
      default:
        edit();
        return {reload(), reload(), reload()};
    }
  }

 private:
  Duration pause() { return milliseconds(pick(3) == 0 ? pick(4000) : pick(600)); }
  static const char* name_of(NodeIndex node) { return node == 0 ? "a" : "b"; }

  Act command(Kind kind, const char* text) {
    constexpr std::array kResources{"disk", "fs", "target", "address", "lun"};
    const NodeIndex node = pick(2);
    const agent::OperatorCommand what{.kind = kind,
                                      .pools = {pool_},
                                      .by = "root",
                                      .ignore_vetoes = pick(4) == 0,
                                      .node = name_of(pick(2)),
                                      .resource = kResources.at(pick(kResources.size()))};
    return {Act::Sort::command, text,
            fmt::format("{} on {} (pool {}, node {}, {})", text, name_of(node), pool_, what.node, what.resource),
            [node, what](World& world) { world.command(node, what); }, pause()};
  }

  Act break_lun() {
    editions_.at(pool_).has_lun = true;
    const NodeIndex node = pick(2);
    const auto action = pick(3) == 0 ? agent::ResourceAction::stop : agent::ResourceAction::start;
    const agent::ResourceId lun{pool_, kLunSlot};
    return {Act::Sort::fault,
            "fail-lun",
            fmt::format("fail-lun {} {} (pool {})", name_of(node), text_of(action), pool_),
            [node, lun, action](World& world) { world.set_action_fails(node, lun, action, true); },
            {}};
  }

  void edit() {
    do {
      PoolEdition& edition = editions_.at(pick(2));
      if (pick(2) == 0) {
        edition.has_lun = !edition.has_lun;
      } else {
        ++edition.definitions.at(pick(kLunSlot + 1));
      }
    } while (pick(3) == 0);
  }

  Act reload() {
    const NodeIndex node = pick(2);
    std::string text = fmt::format("reload {}", name_of(node));
    for (const PoolEdition& edition : editions_) {
      text += edition.has_lun ? " lun:" : " no-lun:";
      for (const std::uint64_t definition : edition.definitions) text += std::to_string(definition);
    }
    return {Act::Sort::command, "reload", text, [node, next = editions_](World& world) { world.reload(node, next); },
            pause()};
  }

  std::mt19937_64 random_;
  agent::PoolIndex pool_ = 0;
  Editions editions_{};
};

}  // namespace

void add_operations(Plan& plan, std::uint64_t seed) {
  OperationDrawer drawer(seed);
  if (drawer.pick(100) >= 35) return;
  // The first acts boot the nodes, and those up to a lasting split expect an undisturbed pair.
  const auto split = std::ranges::find(plan.acts, "lasting split", &Act::kind);
  const std::size_t first = split == plan.acts.end() ? 2 : static_cast<std::size_t>(split - plan.acts.begin()) + 1;
  for (std::size_t jobs = 1 + drawer.pick(5); jobs > 0; --jobs) {
    // An act that would come after the end is left out.
    std::size_t at = first + drawer.pick(plan.acts.size());
    for (Act& act : drawer.job()) {
      if (at > plan.acts.size()) break;
      plan.acts.insert(plan.acts.begin() + static_cast<std::ptrdiff_t>(at), std::move(act));
      at += 1 + drawer.pick(3);
    }
  }
}

}  // namespace hapair::world
