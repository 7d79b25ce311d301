#include "agent/drills/catalogue.h"

#include <algorithm>
#include <array>
#include <vector>

#include "agent/config/drill_config.h"
#include "ccm/config/document.h"

namespace hapair::drills {
namespace {

using std::chrono::seconds;

constexpr std::string_view kByService = "by its service, which starts it again";
constexpr std::string_view kByEnd = "by itself when its time is over";
constexpr std::string_view kByPower =
    "the fence device switches {partner} on again; should {node} fail too before it has, do it by hand";
constexpr std::string_view kByRules = "the rules are deleted again, and nobody else's are touched";
constexpr std::string_view kByProgram = "by the undo of drills.programs on {partner}";

constexpr std::array<Fault, agent::kDrillFaults.size()> kCatalogue{{
    {.name = "agent-kill",
     .what = "hapaird on {partner} is killed (SIGKILL)",
     .radius = "no pool stops; nobody watches the pools of {partner} until hapaird is back",
     .undone = kByService,
     .verdicts = "agent-hung",
     .lasts = seconds(3)},
    {.name = "agent-hang",
     .what = "hapaird on {partner} stands still (SIGSTOP)",
     .radius = "no pool stops; nobody watches the pools of {partner} meanwhile",
     .undone = "it goes on (SIGCONT), or its service's watchdog replaces it first",
     .verdicts = "agent-hung",
     .lasts = seconds(2)},
    {.name = "ccmd-kill",
     .what = "ccmd on {partner} is killed (SIGKILL)",
     .radius = "no pool stops; ports of storage software are closed and opened again",
     .undone = kByService,
     .verdicts = "ccm-gone ccm-restarted",
     .lasts = seconds(3)},
    {.name = "ccmd-hang",
     .what = "ccmd on {partner} stands still (SIGSTOP): to {node} it is as if the whole node hung",
     .radius = "no pool stops: the pause is shorter than takeover.silence_ms",
     .undone = "it continues (SIGCONT), or its service's watchdog restarts it first",
     .verdicts = "hung unreachable ccm-gone",
     .lasts = seconds(2)},
    {.name = "planned",
     .what = "an operator takes the pools of {partner} over on {node}, and gives them back",
     .radius = "clients of these pools are without them for a stop and a start, twice",
     .undone = "hapair giveback",
     .verdicts = "",
     .place = Place::observer,
     .pools = Pools::released},
    {.name = "power-off",
     .what = "the fence device of {node} takes the power from {partner}, without a sync or an unmount",
     .radius = "all that runs on {partner} ends",
     .undone = kByPower,
     .verdicts = "unreachable",
     .place = Place::observer,
     .pools = Pools::taken},
    {.name = "reset",
     .what = "the fence device of {node} takes the power from {partner} and gives it back after fencing.off_ms",
     .radius = "all that runs on {partner} ends; it is away for a boot",
     .undone = "it boots again by itself; where the takeover has fenced it, the fence device switches it on again",
     .verdicts = "unreachable rebooted",
     .place = Place::observer,
     .pools = Pools::taken},
    {.name = "reboot",
     .what = "{partner} is rebooted in order",
     .radius = "all that runs on {partner} ends; it is away for a boot",
     .undone = "it boots again by itself",
     .verdicts = "leaving rebooted",
     .pools = Pools::released},
    {.name = "panic",
     .what = "the kernel of {partner} panics (sysrq c)",
     .radius = "all that runs on {partner} ends; a crash kernel may write its dump first",
     .undone =
         "it boots again by itself where kernel.panic or its crash kernel says so; else the fence device switches "
         "it on again",
     .verdicts = "panicked unreachable rebooted",
     .pools = Pools::taken},
    {.name = "rail-cut",
     .what = "{partner} drops what comes and goes over the first rail",
     .radius = "this rail of the pair and nothing else on its network",
     .undone = kByRules,
     .verdicts = "",
     .lasts = seconds(5)},
    {.name = "rails-cut",
     .what = "{partner} drops what comes and goes over every rail; networks of beats and mailbox disks stay",
     .radius = "the pair's rails and nothing else on their networks",
     .undone = kByRules,
     .verdicts = "interconnect-lost",
     .lasts = seconds(5)},
    {.name = "one-way-cut",
     .what = "{partner} drops what comes to it over the first network of beats, and goes on sending",
     .radius = "this network's beats and nothing else on it",
     .undone = kByRules,
     .verdicts = "",
     .lasts = seconds(5)},
    {.name = "links-cut",
     .what = "{partner} drops what comes and goes over every rail and every network of beats; mailbox disks stay",
     .radius = "the pair's links and nothing else on their networks",
     .undone = kByRules,
     .verdicts = "interconnect-lost",
     .lasts = seconds(5)},
    {.name = "packet-loss",
     .what = "{partner} drops 20 of 100 packets that come over the pair's rails and networks",
     .radius = "the pair's links and nothing else on their networks",
     .undone = kByRules,
     .verdicts = "",
     .lasts = seconds(10)},
    {.name = "delay",
     .what = "the pair's links are slowed down",
     .radius = "as the program on {partner} does it",
     .undone = kByProgram,
     .verdicts = "",
     .lasts = seconds(10),
     .built_in = false},
    {.name = "cpu-load",
     .what = "twice as many processes as {partner} has processors do nothing but count",
     .radius = "all that runs on {partner} is slower",
     .undone = kByEnd,
     .verdicts = "",
     .lasts = seconds(10)},
    {.name = "disk-full",
     .what = "the file system of state_dir on {partner} is filled up",
     .radius = "hapaird's records and its ownership record there; refused where anything else is on that file system",
     .undone = "the file that fills it ends with the process that has it open",
     .verdicts = "",
     .lasts = seconds(10)},
    {.name = "resource-fail",
     .what = "the last resource of the first pool of {partner} dies: its own agent stops it, and hapaird is not told",
     .radius = "clients of this pool are without it until hapaird's next monitor has found out and it runs again",
     .undone = "by hapaird, which starts it again",
     .verdicts = "",
     .lasts = seconds(20),
     .felt = true},
    {.name = "storage-stall",
     .what = "a client of the ccmd on {partner} tells that its work stands still, as storage software does",
     .radius = "what hapair makes of it; no real I/O is held up",
     .undone = kByEnd,
     .verdicts = "storage-stalled",
     .lasts = seconds(10)},
    {.name = "mailbox-lost",
     .what = "a mailbox disk is gone for {partner}",
     .radius = "as the program on {partner} does it",
     .undone = kByProgram,
     .verdicts = "",
     .lasts = seconds(10),
     .built_in = false},
    {.name = "mailbox-slow",
     .what = "a mailbox disk answers {partner} late",
     .radius = "as the program on {partner} does it",
     .undone = kByProgram,
     .verdicts = "",
     .lasts = seconds(10),
     .built_in = false},
    {.name = "clock-jump",
     .what = "the wall clock of {partner} is set an hour ahead",
     .radius = "whatever reads the wall clock on {partner}",
     .undone = "it is set back by what is left of that hour",
     .verdicts = "",
     .lasts = seconds(10)},
    {.name = "memory-load",
     .what = "a process on {partner} takes all of its memory but a twentieth",
     .radius = "all that runs on {partner} is slower; where the kernel must end a process, it ends that one first",
     .undone = kByEnd,
     .verdicts = "",
     .lasts = seconds(10)},
    {.name = "fence-dead",
     .what = "the fence device against {node} does not answer {partner}",
     .radius = "as the program on {partner} does it",
     .undone = kByProgram,
     .verdicts = "",
     .lasts = seconds(10),
     .built_in = false},
    {.name = "both-nodes",
     .what = "both nodes lose their power at once",
     .radius = "the whole pair",
     .undone = "by hand",
     .verdicts = "",
     .place = Place::nowhere,
     .pools = Pools::taken},
}};

// The configuration is checked against the same names.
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
