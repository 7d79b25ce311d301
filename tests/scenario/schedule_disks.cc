// Gives a share of the seeds disks that stay in use, restored records, and reloads that move a disk between pools.
#include <fmt/core.h>

#include <algorithm>
#include <random>
#include <utility>

#include "tests/scenario/schedule.h"

namespace hapair::world {
namespace {

using Kind = agent::OperatorCommand::Kind;

class DiskDrawer {
 public:
  DiskDrawer(std::uint64_t seed, bool third_pool) : random_(seed ^ 0x6469736b73ULL), third_pool_(third_pool) {}

  std::size_t pick(std::size_t below) { return std::uniform_int_distribution<std::size_t>(0, below - 1)(random_); }

  std::vector<Act> job() {
    const NodeIndex node = pick(2);
    const agent::PoolIndex pool = pick(2);
    switch (pick(7)) {
      case 0:
        return {fault("hold-disk", node, [=](World& world) { world.hold_disk(node, pool); }), move(pool), free(node)};
      case 1:
        return {fault("agents-lie", node, [=](World& world) { world.set_agent_lies(node, true); }), move(pool),
                fault("kill-agent", node, [=](World& world) { world.kill_agent(node); }),
                fault("start-agent", node, [=](World& world) { world.start_agent(node); }), free(node)};
      case 2:
        return {settled(command(Kind::stop_pool, "pool stop", pool)),
                fault("mount-by-hand", node, [=](World& world) { world.mount_by_hand(node, pool); }),
                command(Kind::start_pool, "pool start", pool), free(node)};
      case 3:  // with contact, the partner's higher epoch would hide a record that went back
        return {fault("back-up-record", node, [=](World& world) { world.back_up_record(node); }), settled(move(pool)),
                fault("cut, restore-record", node,
                      [=](World& world) {
                        world.set_link(false);
                        world.kill_agent(node);
                        world.restore_record(node);
                        world.start_agent(node);
                      }),
                heal()};
      default:
        return move_spare_disk(node);
    }
  }

 private:
  Duration pause() { return milliseconds(pick(3) == 0 ? pick(9000) : pick(600)); }
  static const char* name_of(NodeIndex node) { return node == 0 ? "a" : "b"; }
  static Act settled(Act act) {
    act.wait += seconds(3);
    return act;
  }

  Act fault(const char* kind, NodeIndex node, std::function<void(World&)> run) {
    return {Act::Sort::fault, kind, fmt::format("{} {}", kind, name_of(node)), std::move(run), pause()};
  }

  Act free(NodeIndex node) {
    Act act = fault("free-disks", node, [node](World& world) {
      world.set_agent_lies(node, false);
      world.free_disks(node);
    });
    act.sort = Act::Sort::repair;
    return act;
  }

  Act heal() {
    return {Act::Sort::repair, "heal", "heal", [](World& world) { world.set_link(true); }, pause()};
  }

  Act command(Kind kind, const char* text, agent::PoolIndex pool) {
    const NodeIndex node = pick(2);
    const agent::OperatorCommand what{.kind = kind, .pools = {pool}, .by = "root", .ignore_vetoes = true};
    return {Act::Sort::command, text, fmt::format("{} on {} (pool {})", text, name_of(node), pool),
            [node, what](World& world) { world.command(node, what); }, pause()};
  }

  Act move(agent::PoolIndex pool) {
    return pick(2) == 0 ? command(Kind::takeover, "takeover", pool) : command(Kind::giveback, "giveback", pool);
  }

  // `to` is kAllPools for no pool. The third pool exists only while it has the disk.
  Act change_file(NodeIndex node, agent::PoolIndex to, bool by_reboot) {
    const auto run = [=](World& world) {
      const Editions next = with_spare_disk_in(world.configuration(node).editions(), to);
      if (!by_reboot) return world.reload(node, next);
      world.power_off(node);
      world.edit_configuration(node, next);
      world.boot(node);
    };
    const char* kind = by_reboot ? "reboot with the spare disk moved" : "reload with the spare disk moved";
    return {Act::Sort::command, kind, fmt::format("{} on {} (to pool {})", kind, name_of(node), to), run, pause()};
  }

  std::vector<Act> move_spare_disk(NodeIndex node) {
    const auto draw_pool = [this] { return pick(4) == 0 ? (third_pool_ ? kThirdPool : kAllPools) : pick(2); };
    const agent::PoolIndex from = draw_pool();
    const agent::PoolIndex to = draw_pool();
    std::vector<Act> acts{change_file(node, from, false), settled(change_file(1 - node, from, false))};
    const NodeIndex holder = pick(2);
    if (pick(3) == 0)
      acts.push_back(fault("hold-spare-disk", holder, [=](World& w) { w.hold_disk(holder, kSpareDisk); }));
    if (pick(3) == 0) acts.push_back(change_file(node, kAllPools, false));
    acts.push_back(settled(change_file(node, to, pick(3) == 0)));
    if (pick(2) == 0) acts.push_back(move(pick(2)));
    acts.push_back(change_file(1 - node, to, pick(4) == 0));
    acts.push_back(change_file(node, to, false));
    return acts;
  }

  std::mt19937_64 random_;
  bool third_pool_;
};

}  // namespace

void add_disks(Plan& plan, std::uint64_t seed) {
  // The simulated mailbox disks and cluster have room for two pools.
  DiskDrawer drawer(seed, plan.options.mailbox_disks == 0 && !plan.options.corosync && !plan.options.pacemaker);
  if (drawer.pick(100) >= 30) return;
  // The first acts boot the nodes, and those up to a lasting split expect an undisturbed pair.
  const auto split = std::ranges::find(plan.acts, "lasting split", &Act::kind);
  const std::size_t first = split == plan.acts.end() ? 2 : static_cast<std::size_t>(split - plan.acts.begin()) + 1;
  for (std::size_t jobs = 1 + drawer.pick(3); jobs > 0; --jobs) {
    std::size_t at = std::min(first + drawer.pick(plan.acts.size()), plan.acts.size());
    if (drawer.pick(2) == 0) plan.acts.insert(plan.acts.begin() + static_cast<std::ptrdiff_t>(at++), quiet_act({}));
    for (Act& act : drawer.job()) {
      plan.acts.insert(plan.acts.begin() + static_cast<std::ptrdiff_t>(at), std::move(act));
      at = std::min(at + (drawer.pick(3) == 0 ? 2 : 1), plan.acts.size());
    }
  }
}

}  // namespace hapair::world
