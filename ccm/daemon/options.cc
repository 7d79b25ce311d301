#include "ccm/daemon/options.h"
#include "ccm/version/version.h"

#include <array>
#include <cstdio>
#include <string_view>

namespace hapair::ccm {
namespace {

constexpr const char* kUsage =
    "usage: ccmd [--config FILE] [--phase PHASE] [--trace] [--early | --adopt]\n"
    "       ccmd [--config FILE] --check | --boot-plan | --probe-rails\n"
    "       ccmd --version | --help\n"
    "  --config FILE  this node's configuration file (default /etc/hapair/hapair.json)\n"
    "  --phase PHASE  the boot phase to publish if none has been recorded since boot;\n"
    "                 with --adopt, the phase that the adopted ccmd moves to\n"
    "  --trace        log each operation on the partner's memory to standard error, with its rail, remote\n"
    "                 address, size, result and duration\n"
    "  --early        for the initramfs: run in the background in phase early (unless --phase is given),\n"
    "                 log to the kernel log, and survive the switch to the real root\n"
    "  --adopt        for the service: adopt the ccmd that --early started, or start normally if there is\n"
    "                 none or its configuration or key differs\n"
    "  --check        validate the configuration and key, then exit\n"
    "  --boot-plan    print the modules, interfaces and files that the initramfs needs, then exit\n"
    "  --probe-rails  print what each verbs rail's device can do, then exit\n"
    "exit status: 0 stopped on request, 1 failed, 2 usage error, 3 already running, 78 configuration error\n";

struct Flag {
  std::string_view word;
  bool Options::* set;
};
constexpr std::array kFlags{Flag{"--check", &Options::check},         Flag{"--trace", &Options::trace},
                            Flag{"--boot-plan", &Options::boot_plan}, Flag{"--early", &Options::early},
                            Flag{"--adopt", &Options::adopt},         Flag{"--probe-rails", &Options::probe_rails}};

int misused(const std::string& why) {
  std::fprintf(stderr, "ccmd: %s\n%s", why.c_str(), kUsage);
  return kExitUsage;
}

bool take_flag(std::string_view argument, Options& options) {
  for (const Flag& flag : kFlags) {
    if (argument != flag.word) continue;
    options.*flag.set = true;
    return true;
  }
  return false;
}

}  // namespace

std::optional<int> parse_arguments(int argc, char** argv, Options& options) {
  for (int i = 1; i < argc; ++i) {
    const std::string argument = argv[i];
    if (argument == "--help" || argument == "-h") {
      std::fputs(kUsage, stdout);
      return 0;
    }
    if (argument == "--version") {
      std::puts(version_line("ccmd").c_str());
      return 0;
    }
    if (take_flag(argument, options)) continue;
    if (argument != "--config" && argument != "--phase") return misused("unknown argument \"" + argument + "\"");
    if (i + 1 == argc) return misused(argument + " needs a value");
    const std::string value = argv[++i];
    if (argument == "--config") {
      options.config = value;
      continue;
    }
    const auto phase = parse_boot_phase(value);
    if (!phase) {
      std::fprintf(stderr,
                   "ccmd: --phase: found \"%s\"; allowed: early, root, awaiting-giveback, storage-starting, "
                   "storage-active, storage-stopping, shutting-down, panicked, unknown\n",
                   value.c_str());
      return kExitUsage;
    }
    options.phase = *phase;
  }
  const int modes =
      int{options.early} + int{options.adopt} + int{options.check} + int{options.boot_plan} + int{options.probe_rails};
  if (modes > 1) return misused("--early, --adopt, --check, --boot-plan and --probe-rails cannot be combined");
  if (options.early && options.phase == BootPhase::unknown) options.phase = BootPhase::early;
  return std::nullopt;
}

}  // namespace hapair::ccm
