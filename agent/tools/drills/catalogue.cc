#include "agent/tools/drills/catalogue.h"

#include <algorithm>
#include <array>

#include "agent/config/drill_config.h"
#include "ccm/config/document.h"

namespace hapair::drills {
namespace {

using std::chrono::seconds;

constexpr std::string_view kByService = "its service restarts it";
constexpr std::string_view kByEnd = "automatically, when its time is up";
constexpr std::string_view kByPower =
    "the fence device powers {partner} on again; if {node} fails first, do that manually";
constexpr std::string_view kByRules = "the drill deletes its own filter rules";
constexpr std::string_view kByProgram = "by the undo command in drills.programs on {partner}";

constexpr std::array<Fault, agent::kDrillFaults.size()> kCatalogue{{
    {.name = "agent-kill",
     .what = "hapaird on {partner} is killed (SIGKILL)",
     .radius = "no pool stops; the pools of {partner} are not monitored until hapaird is back",
     .undone = kByService,
     .verdicts = "agent-hung",
     .lasts = seconds(3)},
    {.name = "agent-hang",
     .what = "hapaird on {partner} is paused (SIGSTOP)",
     .radius = "no pool stops; the pools of {partner} are not monitored during the pause",
     .undone = "it continues (SIGCONT), or its service's watchdog restarts it first",
     .verdicts = "agent-hung",
     .lasts = seconds(2)},
    {.name = "ccmd-kill",
     .what = "ccmd on {partner} is killed (SIGKILL)",
     .radius = "no pool stops; the RDMA ports of storage software are closed and reopened",
     .undone = kByService,
     .verdicts = "ccm-gone ccm-restarted",
     .lasts = seconds(3)},
    {.name = "ccmd-hang",
     .what = "ccmd on {partner} is paused (SIGSTOP), which {node} sees as a hung node",
     .radius = "no pool stops: the pause is shorter than takeover.silence_ms",
     .undone = "it continues (SIGCONT), or its service's watchdog restarts it first",
     .verdicts = "hung unreachable ccm-gone",
     .lasts = seconds(2)},
    {.name = "planned",
     .what = "{node} takes over the pools of {partner} on command, and gives them back",
     .radius = "clients of these pools see two short outages",
     .undone = "hapair giveback",
     .verdicts = "",
     .place = Place::observer,
     .pools = Pools::released},
    {.name = "power-off",
     .what = "the fence device of {node} powers {partner} off, without a sync or an unmount",
     .radius = "everything on {partner} stops",
     .undone = kByPower,
     .verdicts = "unreachable",
     .place = Place::observer,
     .pools = Pools::taken},
    {.name = "reset",
     .what = "the fence device of {node} powers {partner} off, and on again after fencing.off_ms",
     .radius = "everything on {partner} stops until it has booted",
     .undone = "it boots automatically; if the takeover fenced it, the fence device powers it on again",
     .verdicts = "unreachable rebooted",
     .place = Place::observer,
     .pools = Pools::taken},
    {.name = "reboot",
     .what = "{partner} reboots cleanly",
     .radius = "everything on {partner} stops until it has booted",
     .undone = "it boots automatically",
     .verdicts = "leaving rebooted",
     .pools = Pools::released},
    {.name = "panic",
     .what = "the kernel of {partner} panics (sysrq c)",
     .radius = "everything on {partner} stops; a crash kernel may write a dump first",
     .undone = "it reboots if kernel.panic or its crash kernel is set up for that; otherwise the fence device powers "
               "it on again",
     .verdicts = "panicked unreachable rebooted",
     .pools = Pools::taken},
    {.name = "watchdog",
     .what = "{partner} hands over its pools, and lets its watchdog reset it; the time is recorded for its lease",
     .radius = "everything on {partner} stops until it has booted",
     .undone = "it boots automatically; without a reset, the watchdog is fed and hapaird is started again",
     .verdicts = "unreachable hung rebooted",
     .pools = Pools::released},
    {.name = "power-device",
     .what =
         "{partner} hands over its pools, and a fence device of {node} powers it off; the device is used if that works",
     .radius = "everything on {partner} stops until it has booted; a wrong device powers another machine off",
     .undone = kByPower,
     .verdicts = "unreachable hung rebooted",
     .place = Place::observer,
     .pools = Pools::released},
    {.name = "rail-cut",
     .what = "{partner} drops all traffic on the first rail",
     .radius = "only this rail; other traffic on its network is not affected",
     .undone = kByRules,
     .verdicts = "",
     .lasts = seconds(5)},
    {.name = "rails-cut",
     .what = "{partner} drops all traffic on every rail; heartbeat networks and mailbox disks keep working",
     .radius = "only the pair's rails; other traffic on their networks is not affected",
     .undone = kByRules,
     .verdicts = "interconnect-lost",
     .lasts = seconds(5)},
    {.name = "one-way-cut",
     .what = "{partner} drops incoming heartbeats on the first heartbeat network, and keeps sending",
     .radius = "only this network's heartbeats",
     .undone = kByRules,
     .verdicts = "",
     .lasts = seconds(5)},
    {.name = "links-cut",
     .what = "{partner} drops all traffic on every rail and heartbeat network; mailbox disks keep working",
     .radius = "only the pair's links; other traffic on their networks is not affected",
     .undone = kByRules,
     .verdicts = "interconnect-lost",
     .lasts = seconds(5)},
    {.name = "packet-loss",
     .what = "{partner} drops 20 % of incoming packets on the pair's rails and networks",
     .radius = "only the pair's links; other traffic on their networks is not affected",
     .undone = kByRules,
     .verdicts = "",
     .lasts = seconds(10)},
    {.name = "delay",
     .what = "the pair's links are delayed",
     .radius = "depends on your program on {partner}",
     .undone = kByProgram,
     .verdicts = "",
     .lasts = seconds(10),
     .built_in = false},
    {.name = "cpu-load",
     .what = "{partner} runs two busy loops per CPU",
     .radius = "everything on {partner} runs more slowly",
     .undone = kByEnd,
     .verdicts = "",
     .lasts = seconds(10)},
    {.name = "disk-full",
     .what = "the file system of state_dir on {partner} is filled up",
     .radius = "hapaird's event log and ownership record there; refused if state_dir shares its file system",
     .undone = "the filler file is deleted when the drill's process exits",
     .verdicts = "",
     .lasts = seconds(10)},
    {.name = "resource-fail",
     .what = "the last resource of the first pool of {partner} is stopped without hapaird's knowledge",
     .radius = "this pool is unavailable until hapaird's next monitor detects the failure and restarts the resource",
     .undone = "hapaird restarts the resource",
     .verdicts = "",
     .lasts = seconds(20),
     .felt = true},
    {.name = "storage-stall",
     .what = "a CCM consumer on {partner} reports stalled I/O, as storage software would",
     .radius = "only hapair's reaction; no real I/O is blocked",
     .undone = kByEnd,
     .verdicts = "storage-stalled",
     .lasts = seconds(10)},
    {.name = "mailbox-lost",
     .what = "{partner} loses a mailbox disk",
     .radius = "depends on your program on {partner}",
     .undone = kByProgram,
     .verdicts = "",
     .lasts = seconds(10),
     .built_in = false},
    {.name = "mailbox-slow",
     .what = "a mailbox disk responds slowly to {partner}",
     .radius = "depends on your program on {partner}",
     .undone = kByProgram,
     .verdicts = "",
     .lasts = seconds(10),
     .built_in = false},
    {.name = "clock-jump",
     .what = "the wall clock of {partner} is set an hour ahead",
     .radius = "everything that reads the wall clock on {partner}",
     .undone = "the clock is set back",
     .verdicts = "",
     .lasts = seconds(10)},
    {.name = "memory-load",
     .what = "a process on {partner} uses 95 % of its memory",
     .radius = "everything on {partner} runs more slowly; if memory runs out, the kernel kills that process first",
     .undone = kByEnd,
     .verdicts = "",
     .lasts = seconds(10)},
    {.name = "fence-dead",
     .what = "{partner} cannot reach the device that fences {node}",
     .radius = "depends on your program on {partner}",
     .undone = kByProgram,
     .verdicts = "",
     .lasts = seconds(10),
     .built_in = false},
    {.name = "both-nodes",
     .what = "both nodes lose power at the same time",
     .radius = "the whole pair",
     .undone = "manually",
     .verdicts = "",
     .place = Place::nowhere,
     .pools = Pools::taken},
}};

// Checks that the catalogue matches kDrillFaults, which validates the configuration.
constexpr bool same_names() {
  for (std::size_t i = 0; i < kCatalogue.size(); ++i) {
    if (kCatalogue.at(i).name != agent::kDrillFaults.at(i)) return false;
  }
  return true;
}
static_assert(same_names(), "agent/config/drill_config.h names what stands here, in this order");

}  // namespace

std::span<const Fault> catalogue() { return kCatalogue; }

const Fault* fault_named(std::string_view name) {
  const auto it = std::ranges::find(kCatalogue, name, &Fault::name);
  return it == kCatalogue.end() ? nullptr : &*it;
}

std::string nearest_fault(const std::string& name) {
  return ccm::nearest_word(name, {agent::kDrillFaults.begin(), agent::kDrillFaults.end()});
}

bool expects(const Fault& fault, std::string_view verdict) {
  std::string_view rest = fault.verdicts;
  while (!rest.empty()) {
    const std::size_t end = std::min(rest.find(' '), rest.size());
    if (rest.substr(0, end) == verdict) return true;
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return false;
}

std::string with_names(std::string_view text, std::string_view node, std::string_view partner) {
  std::string out;
  while (!text.empty()) {
    const std::size_t at = text.find('{');
    out += text.substr(0, at);
    if (at == std::string_view::npos) break;
    const std::size_t end = text.find('}', at);
    out += text.substr(at, end - at + 1) == "{partner}" ? partner : node;
    text.remove_prefix(end + 1);
  }
  return out;
}

std::string_view text_of(Pools pools) {
  switch (pools) {
    case Pools::stay:
      return "stay";
    case Pools::released:
      return "released";
    case Pools::taken:
      return "taken";
  }
  return "unknown";
}

}  // namespace hapair::drills
