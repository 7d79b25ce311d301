// hapair-node-init: process 1 of a node that is a container; see node_init.h.
#include <cstdio>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ccm/container/node_init.h"
#include "ccm/version/version.h"

namespace {

constexpr int kUsage = 2;
constexpr int kFailed = 125;

constexpr const char* kHelp =
    "usage: hapair-node-init [--watchdog SOCKET] [--nowayout] [--boot-id FILE] [--] COMMAND [ARGUMENT...]\n"
    "       hapair-node-init --help | --version\n\n"
    "Process 1 for a hapair node in a container. It starts COMMAND, reaps orphans, forwards signals and provides a\n"
    "watchdog. If ccmd opens the watchdog and then stops feeding it, every process in the container is killed.\n\n"
    "  --watchdog SOCKET  the watchdog's socket, for ccm.watchdog.device (default /run/hapair-watchdog)\n"
    "  --nowayout         the watchdog cannot be stopped: ccmd must restart within its timeout\n"
    "  --boot-id FILE     where to write a new boot ID at each start, for boot_id_file (default "
    "/run/hapair-boot-id)\n\n"
    "Examples:\n"
    "  unshare --pid --mount --net --fork --kill-child hapair-node-init /etc/node/start\n\n"
    "All of hapair must run inside the container. It needs its own /run, /proc and namespaces, no mounts shared with "
    "the\n"
    "host (:rshared), and CAP_SYS_NICE and CAP_IPC_LOCK.\n\n"
    "Not covered: a frozen container (podman pause); host kernel services that resources set up (LIO, nfsd, DRBD, md,\n"
    "LVM, device mapper, loop); a process blocked on a hung disk; data that the kernel writes while unmounting; "
    "shared\n"
    "mounts; addresses in a network namespace held from outside; the host itself. Leases use this watchdog only if\n"
    "ccm.watchdog.container_covers_pools is set; see `hapair check`.\n\n"
    "Exit status: that of COMMAND, 128 + the signal that killed it, 90 killed by the watchdog, 125 failed to start,\n"
    "127 COMMAND cannot be run, 2 usage error.\n";

struct Options {
  std::string socket = "/run/hapair-watchdog";
  std::string boot_id = "/run/hapair-boot-id";
  bool nowayout = false;
  std::vector<std::string> command;
};

// Empty after a usage error.
std::optional<Options> parse(std::vector<std::string> words) {
  Options options;
  std::size_t i = 0;
  for (; i < words.size() && words[i].starts_with("--"); ++i) {
    if (words[i] == "--") {
      ++i;
      break;
    }
    if (words[i] == "--nowayout") {
      options.nowayout = true;
      continue;
    }
    const bool has_path = i + 1 < words.size() && words[i + 1].starts_with('/');
    if (!has_path || (words[i] != "--watchdog" && words[i] != "--boot-id")) return std::nullopt;
    (words[i] == "--watchdog" ? options.socket : options.boot_id) = words[i + 1];
    ++i;
  }
  options.command.assign(words.begin() + static_cast<std::ptrdiff_t>(i), words.end());
  if (options.command.empty()) return std::nullopt;
  return options;
}

int fail(const std::string& why) {
  std::fprintf(stderr, "hapair-node-init: %s\n", why.c_str());
  return kFailed;
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  if (words.size() == 1 && (words[0] == "--help" || words[0] == "-h")) return std::fputs(kHelp, stdout) < 0 ? 1 : 0;
  if (words.size() == 1 && words[0] == "--version")
    return std::puts(hapair::version_line("hapair-node-init").c_str()) < 0 ? 1 : 0;
  const auto options = parse(words);
  if (!options) {
    std::fputs(kHelp, stderr);
    return kUsage;
  }
  if (const auto why = hapair::ccm::why_no_container()) return fail(*why);
  const hapair::SystemClock clock;
  auto service = hapair::ccm::WatchdogService::open(options->socket, options->nowayout, clock);
  if (!service) return fail(service.error());
  if (const auto drawn = hapair::ccm::draw_boot_id(options->boot_id); !drawn) return fail(drawn.error());
  return hapair::ccm::NodeInit(std::move(*service)).run(options->command);
}
