// Gives some seeds replicated pools, and random faults of nodes, links and disks under them.
#include <fmt/core.h>

#include <iterator>
#include <random>

#include "tests/scenario/schedule.h"

namespace hapair::world {
namespace {

using Kind = agent::OperatorCommand::Kind;

void set_replication(World& world, bool up) {
  for (ReplicatedDisk& disk : world.replicated_disks()) disk.set_link(up);
}

void set_every_link(World& world, bool up) {
  set_replication(world, up);
  world.set_link(up);
  world.set_network(up);
}

void order(World& world, NodeIndex node, Kind kind) { world.command(node, {.kind = kind, .pools = {0}, .by = "root"}); }

struct CopyAct {
  Act::Sort sort;
  const char* name;
  void (*run)(World&, NodeIndex);
};
constexpr auto kFault = Act::Sort::fault;
constexpr auto kRepair = Act::Sort::repair;
constexpr auto kCommand = Act::Sort::command;
// Those that are listed twice are drawn twice as often.
constexpr CopyAct kCopyActs[] = {
    {kFault, "crash", [](World& w, NodeIndex n) { w.power_off(n); }},
    {kFault, "reset", [](World& w, NodeIndex n) { w.reset(n); }},
    {kFault, "panic", [](World& w, NodeIndex n) { w.panic(n); }},
    {kFault, "lose-mains", [](World& w, NodeIndex n) { w.lose_mains(n); }},
    {kFault, "pause", [](World& w, NodeIndex n) { w.pause(n); }},
    {kFault, "hang-agent", [](World& w, NodeIndex n) { w.hang_agent(n); }},
    {kFault, "restart-agent",
     [](World& w, NodeIndex n) {
       w.kill_agent(n);
       w.advance(milliseconds(500));
       w.start_agent(n);
     }},
    {kFault, "cut-replication", [](World& w, NodeIndex) { set_replication(w, false); }},
    {kFault, "cut-replication", [](World& w, NodeIndex) { set_replication(w, false); }},
    {kFault, "cut", [](World& w, NodeIndex) { w.set_link(false); }},
    {kFault, "cut-every-link", [](World& w, NodeIndex) { set_every_link(w, false); }},
    {kFault, "copy-disk-fails", [](World& w, NodeIndex n) { w.replicated_disks()[0].fail_disk(n); }},
    {kFault, "kill-resource", [](World& w, NodeIndex n) { w.kill_resource(n, {0, 2}); }},
    {kRepair, "boot", [](World& w, NodeIndex n) { w.boot(n); }},
    {kRepair, "boot", [](World& w, NodeIndex n) { w.boot(n); }},
    {kRepair, "resume",
     [](World& w, NodeIndex n) {
       w.resume(n);
       w.wake_agent(n);
     }},
    {kRepair, "heal-replication", [](World& w, NodeIndex) { set_replication(w, true); }},
    {kRepair, "heal-replication", [](World& w, NodeIndex) { set_replication(w, true); }},
    {kRepair, "heal-every-link", [](World& w, NodeIndex) { set_every_link(w, true); }},
    {kRepair, "copy-disk-replaced", [](World& w, NodeIndex n) { w.replicated_disks()[0].replace_disk(n); }},
    {kCommand, "reboot", [](World& w, NodeIndex n) { w.shut_down(n, true); }},
    {kCommand, "shutdown", [](World& w, NodeIndex n) { w.shut_down(n, false); }},
    {kCommand, "takeover", [](World& w, NodeIndex n) { order(w, n, Kind::takeover); }},
    {kCommand, "giveback", [](World& w, NodeIndex n) { order(w, n, Kind::giveback); }},
};

}  // namespace

void add_copies(Plan& plan, std::uint64_t seed) {
  std::mt19937_64 random(seed ^ 0x636f70696573ULL);
  const auto pick = [&random](int below) { return std::uniform_int_distribution<int>(0, below - 1)(random); };
  if (pick(16) != 0 && seed < kFirstReplicatedSeed) return;
  WorldOptions options{.seed = plan.options.seed, .network = pick(2) == 0, .policy = scenario_policy()};
  use_shipped_timings(options);
  options.monitor_interval = seconds(10);
  options.replicated_pools = pick(3) == 0 ? 2 : 1;
  options.room = {.reboots = pick(2) == 0, .cycles = true};
  if (pick(4) == 0) options.room.wiring = Wiring::poison_then_bmc;
  plan.options = options;
  const Duration resync = milliseconds(pick(2) == 0 ? 100 + pick(900) : 1000 + pick(7000));
  plan.acts = {{kRepair, "boot", fmt::format("boot both; a resynchronization takes {:.0f} ms", ms_of(resync)),
                [resync](World& world) {
                  for (ReplicatedDisk& disk : world.replicated_disks()) disk.set_resync_time(resync);
                  for (const NodeIndex node : {0UL, 1UL}) world.boot(node);
                },
                seconds(8)}};
  for (int left = 2 + pick(9); left > 0; --left) {
    const CopyAct& act = kCopyActs[pick(std::size(kCopyActs))];
    const auto node = static_cast<NodeIndex>(pick(2));
    constexpr int kLongestWaitsMs[] = {100, 1000, 4500, 4500, 12'000};
    plan.acts.push_back({act.sort, act.name, fmt::format("{} {}", act.name, node == 0 ? "a" : "b"),
                         [run = act.run, node](World& world) { run(world, node); },
                         milliseconds(pick(kLongestWaitsMs[pick(std::size(kLongestWaitsMs))]))});
  }
}

}  // namespace hapair::world
