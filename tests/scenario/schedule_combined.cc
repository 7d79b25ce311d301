// Gives some seeds a combination of all features, and events that are drawn without regard to it.
#include <fmt/core.h>

#include <iterator>
#include <random>

#include "tests/scenario/combination.h"
#include "tests/scenario/schedule.h"

namespace hapair::world {
namespace {

using Kind = agent::OperatorCommand::Kind;

// Where an event strikes. Most events use only the node.
struct Target {
  World& world;
  NodeIndex node = 0;
  agent::PoolIndex pool = 0;

  void set_replication(bool up) const {
    if (!up) world.fault();
    for (ReplicatedDisk& disk : world.replicated_disks()) disk.set_link(up);
  }
  void set_every_link(bool up) const {
    set_replication(up);
    world.set_link(up);
    world.set_network(up);
    world.set_ring(up);
  }
  void set_disks(bool reached) const {
    world.reserved_disks().set_reached(node, reached);
    world.set_mailbox(node, 0, reached);
  }
  void on_copy(void (ReplicatedDisk::*change)(NodeIndex)) const {
    if (pool >= world.replicated_disks().size()) return;
    world.fault();
    (world.replicated_disks()[pool].*change)(node);
  }
  void order(Kind kind) const {
    world.command(node, {.kind = kind, .pools = {pool}, .by = "root", .node = world.name(node)});
  }
  void hold(Kind kind, agent::Inhibited what) const { world.command(node, {.kind = kind, .by = "root", .what = what}); }
};

struct CombinedEvent {
  Act::Sort sort;
  const char* name;
  int weight;
  void (*run)(Target);
};

constexpr auto kFault = Act::Sort::fault;
constexpr auto kRepair = Act::Sort::repair;
constexpr auto kCommand = Act::Sort::command;

constexpr CombinedEvent kCombinedEvents[] = {
    {kFault, "crash", 2, [](Target t) { t.world.power_off(t.node); }},
    {kFault, "reset", 1, [](Target t) { t.world.reset(t.node); }},
    {kFault, "panic", 1, [](Target t) { t.world.panic(t.node); }},
    {kFault, "lose-mains", 2, [](Target t) { t.world.lose_mains(t.node); }},
    {kFault, "pause", 2, [](Target t) { t.world.pause(t.node); }},
    {kFault, "hang without links", 3,
     [](Target t) {
       t.set_every_link(false);
       t.world.pause(t.node);
     }},
    // Single events meet in these orders too rarely.
    {kFault, "hang with its BMC until a pool stop", 2,
     [](Target t) {
       t.set_every_link(false);
       t.world.room().set_reachable(t.node, false);
       t.world.pause(1 - t.node);
       t.world.advance(seconds(45));
       t.order(Kind::stop_pool);
       t.world.advance(seconds(3));
       t.world.resume(1 - t.node);
     }},
    {kFault, "split, then slow signs", 2,
     [](Target t) {
       t.set_every_link(false);
       t.world.advance(seconds(3));
       for (const NodeIndex node : {0UL, 1UL}) t.world.reserved_disks().set_sign_time(node, milliseconds(6500));
       t.world.advance(seconds(10));
     }},
    {kFault, "replication fails, then every link", 1,
     [](Target t) {
       t.set_replication(false);
       t.world.advance(seconds(6));
       t.set_every_link(false);
     }},
    {kFault, "cut off without BMCs, then a crash of the partner", 2,
     [](Target t) {
       t.world.room().set_reachable(1 - t.node, false);
       t.set_every_link(false);
       if (t.pool == 0)
         t.set_disks(false);
       else
         t.world.hang_agent(t.node);
       t.world.advance(seconds(18));
       t.world.power_off(1 - t.node);
     }},
    {kFault, "hang-agent", 1, [](Target t) { t.world.hang_agent(t.node); }},
    {kFault, "restart-agent", 3,
     [](Target t) {
       t.world.kill_agent(t.node);
       t.world.advance(milliseconds(500));
       t.world.start_agent(t.node);
     }},
    {kFault, "restart-ccm", 1,
     [](Target t) {
       t.world.kill_ccm(t.node);
       t.world.advance(milliseconds(500));
       t.world.start_ccm(t.node);
     }},
    {kFault, "split while hapaird is down", 1,
     [](Target t) {
       t.world.kill_agent(t.node);
       t.world.advance(seconds(1));
       t.set_every_link(false);
       t.world.advance(seconds(t.pool == 0 ? 25 : 3));
       t.world.start_agent(t.node);
     }},
    {kFault, "deaf", 1, [](Target t) { t.world.set_deaf(t.node, true); }},
    {kFault, "cut-replication", 3, [](Target t) { t.set_replication(false); }},
    {kFault, "cut", 1, [](Target t) { t.world.set_link(false); }},
    {kFault, "cut-every-link", 4, [](Target t) { t.set_every_link(false); }},
    {kFault, "devices-unreachable", 3, [](Target t) { t.world.room().set_reachable(t.node, false); }},
    {kFault, "quorum-device-lost", 1, [](Target t) { t.world.set_device(t.node, false); }},
    {kFault, "carrier-lost", 1, [](Target t) { t.world.set_carrier(t.node, false); }},
    {kFault, "disks-lost", 1, [](Target t) { t.set_disks(false); }},
    {kFault, "mailbox-lost", 1, [](Target t) { t.world.set_mailbox(t.node, 0, false); }},
    {kFault, "reserved-disks-lost", 1, [](Target t) { t.world.reserved_disks().set_reached(t.node, false); }},
    {kFault, "disks pause", 2,
     [](Target t) {
       t.set_disks(false);
       t.world.advance(t.pool == 0 ? seconds(12) : milliseconds(700));
       t.set_disks(true);
     }},
    {kFault, "signs-slow", 2,
     [](Target t) {
       t.world.reserved_disks().set_sign_time(t.node, milliseconds(6500));
       if (t.pool == 0) t.world.reserved_disks().set_sign_time(1 - t.node, milliseconds(6500));
     }},
    {kFault, "copy-disk-fails", 2, [](Target t) { t.on_copy(&ReplicatedDisk::fail_disk); }},
    {kFault, "kill-resource", 1, [](Target t) { t.world.kill_resource(t.node, {t.pool, 2}); }},
    {kFault, "failed stop", 2,
     [](Target t) {
       t.world.set_action_fails(t.node, {t.pool, 1}, agent::ResourceAction::stop, true);
       t.world.break_resource(t.node, {t.pool, 1});
     }},
    {kRepair, "boot", 4, [](Target t) { t.world.boot(t.node); }},
    {kRepair, "resume", 3,
     [](Target t) {
       t.world.resume(t.node);
       t.world.wake_agent(t.node);
     }},
    {kRepair, "heal-replication", 3, [](Target t) { t.set_replication(true); }},
    {kRepair, "heal-every-link", 2, [](Target t) { t.set_every_link(true); }},
    {kRepair, "disks-back", 1, [](Target t) { t.set_disks(true); }},
    {kRepair, "copy-disk-replaced", 1, [](Target t) { t.on_copy(&ReplicatedDisk::replace_disk); }},
    {kCommand, "reboot", 1, [](Target t) { t.world.shut_down(t.node, true); }},
    {kCommand, "shutdown", 1, [](Target t) { t.world.shut_down(t.node, false); }},
    {kCommand, "switch-off", 2, [](Target t) { t.world.switch_off_by_hand(t.node); }},
    {kCommand, "takeover", 1, [](Target t) { t.order(Kind::takeover); }},
    {kCommand, "takeover --force", 1,
     [](Target t) { t.world.command(t.node, {.pools = {t.pool}, .force = true, .by = "root"}); }},
    {kCommand, "confirm-down", 1,
     [](Target t) {
       if (t.world.powered(1 - t.node)) return;
       t.world.command(t.node, {.kind = Kind::confirm_down, .by = "root", .partner = t.world.name(1 - t.node)});
     }},
    {kCommand, "standby on", 1, [](Target t) { t.order(Kind::standby_on); }},
    {kCommand, "standby off", 1, [](Target t) { t.order(Kind::standby_off); }},
    {kCommand, "giveback", 1, [](Target t) { t.order(Kind::giveback); }},
    {kCommand, "pool move", 1, [](Target t) { t.order(Kind::move_pool); }},
    {kCommand, "pool stop", 2, [](Target t) { t.order(Kind::stop_pool); }},
    {kCommand, "pool stop and start", 2,
     [](Target t) {
       t.order(Kind::stop_pool);
       t.world.advance(seconds(3));
       t.order(Kind::start_pool);
     }},
    {kCommand, "inhibit maintenance", 1, [](Target t) { t.hold(Kind::inhibit, agent::Inhibited::maintenance); }},
    {kCommand, "allow maintenance", 1, [](Target t) { t.hold(Kind::allow, agent::Inhibited::maintenance); }},
};

bool suits_gate(const Combination& combination) {
  return combination.arbiter == Combination::Arbiter::mailbox && combination.storage[1] == Combination::Storage::drbd;
}

void remove_watchdog(WorldOptions& options) {
  options.watchdog = options.mailbox_has_watchdog = options.dead_watchdog = false;
  options.policy.watchdog_timeout = {};
  options.poison_reset = ccm::PoisonReset::sysrq;
}

}  // namespace

void add_combination(Plan& plan, std::uint64_t seed) {
  std::mt19937_64 random(seed ^ 0x636f70696573ULL);
  const auto pick = [&random](int below) { return std::uniform_int_distribution<int>(0, below - 1)(random); };
  if (pick(16) != 0 && seed < kFirstCombinedSeed) return;
  const Combination combination = draw_combination(random);
  plan.features = features_of(combination);
  plan.options = options_for(combination);
  plan.options.seed = seed;
  plan.options.room.power_drop = milliseconds(pick(2) == 0 ? 0 : 1 + pick(4000));
  plan.options.room.firmware = seconds(pick(4) == 0 ? 10 + pick(60) : 0);
  if (pick(8) == 0) plan.options.room.power_drop = milliseconds(4000 + pick(12'000));
  // A pair that was not accepted. Its own dice leave the rest of each seed as it is.
  if (std::mt19937_64 site(seed ^ 0x73697465ULL); site() % 8 == 0) {
    plan.options.room.miswired = {site() % 2 == 0, site() % 2 == 0};
    plan.options.dead_watchdog = combination.watchdog && site() % 2 == 0;
    if (plan.options.room.miswired != std::array{false, false}) plan.features.emplace_back("wrong-power-device");
    if (plan.options.dead_watchdog) plan.features.emplace_back("dead-watchdog");
  }
  if (std::mt19937_64 gate(seed ^ 0x67617465ULL); suits_gate(combination) && gate() % 4 != 0) {
    plan.options.gate = true;
    plan.features.emplace_back("packet-gate");
    if (gate() % 2 == 0) remove_watchdog(plan.options);
  }
  Duration resync = milliseconds(pick(2) == 0 ? 100 + pick(900) : 1000 + pick(7000));
  if (pick(8) == 0) resync = seconds(3600);
  plan.acts = {{kRepair, "boot", fmt::format("boot both; a resynchronization takes {:.0f} ms", ms_of(resync)),
                [resync](World& world) {
                  for (ReplicatedDisk& disk : world.replicated_disks()) disk.set_resync_time(resync);
                  for (const NodeIndex node : {0UL, 1UL}) world.boot(node);
                },
                seconds(8)}};
  std::vector<int> weights;
  for (const CombinedEvent& event : kCombinedEvents) weights.push_back(event.weight);
  std::discrete_distribution<std::size_t> which(weights.begin(), weights.end());
  for (int left = 2 + pick(7); left > 0; --left) {
    const CombinedEvent& event = kCombinedEvents[which(random)];
    const auto node = static_cast<NodeIndex>(pick(2));
    const auto pool = static_cast<agent::PoolIndex>(pick(2));
    constexpr int kLongestWaitsMs[] = {100, 1000, 4500, 12'000, 12'000, 40'000};
    plan.acts.push_back({event.sort, event.name,
                         fmt::format("{} {} (pool {})", event.name, node == 0 ? "a" : "b", pool),
                         [run = event.run, node, pool](World& world) { run({world, node, pool}); },
                         milliseconds(pick(kLongestWaitsMs[pick(std::size(kLongestWaitsMs))]))});
  }
  if (!plan.options.gate || pick(6) != 0) return;
  const auto node = static_cast<NodeIndex>(pick(2));
  plan.acts.insert(plan.acts.begin() + 1 + pick(static_cast<int>(plan.acts.size())),
                   {kFault, "gate-fails", fmt::format("gate-fails {}", node == 0 ? "a" : "b"),
                    [node](World& world) { world.set_gate_fails(node, true); }, milliseconds(pick(8000))});
}

}  // namespace hapair::world
