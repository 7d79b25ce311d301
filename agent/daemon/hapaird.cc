// Starts and ends hapaird. Its loop is in agent/daemon/agent.h.
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <systemd/sd-daemon.h>
#include <systemd/sd-event.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <tuple>
#include <utility>

#include "agent/base/os/file_trust.h"
#include "agent/config/agent_config.h"
#include "agent/config/programs_missing.h"
#include "agent/daemon/agent.h"
#include "agent/daemon/identify_call.h"
#include "agent/daemon/resources/io_check.h"
#include "agent/daemon/service_watchdog.h"
#include "agent/daemon/startup.h"
#include "agent/health/readiness/need_check.h"
#include "agent/proof/corosync/quorum_watch.h"
#include "agent/storage/holders.h"
#include "agent/storage/thaw.h"
#include "agent/types/address/address_action.h"
#include "ccm/arguments/arguments.h"
#include "ccm/base/escape.h"
#include "ccm/config/accepted_config.h"
#include "ccm/config/pair_config.h"
#include "ccm/version/version.h"
#include "ccm/wire/mac.h"

namespace hapair::agent {
namespace {

// A killed process ends within milliseconds, or it hangs in the kernel.
constexpr Duration kLeftoverTimeout = std::chrono::seconds(1);
constexpr std::chrono::seconds kRestartInPlaceTimeout(90);  // systemd's default for a start
constexpr int kNice = -10;
constexpr int kExitRunning = 3;
constexpr int kRunAgain = -1;
constexpr int kExitConfig = 78;  // EX_CONFIG of sysexits.h

struct LoopRelease {
  void operator()(sd_event* loop) const { sd_event_unref(loop); }
};
using Loop = std::unique_ptr<sd_event, LoopRelease>;

void complain(const std::string& line) { std::fprintf(stderr, "<3>hapaird: %s\n", escaped(line).c_str()); }

int on_signal(sd_event_source* /*source*/, const signalfd_siginfo* info, void* agent) {
  static_cast<Agent*>(agent)->shut_down(info->ssi_signo == SIGINT);
  return 0;
}

int on_hangup(sd_event_source* /*source*/, const signalfd_siginfo* info, void* agent) {
  const std::string who = info->ssi_uid == 0 ? "root" : "uid " + std::to_string(info->ssi_uid);
  static_cast<Agent*>(agent)->reload(who + " (pid " + std::to_string(info->ssi_pid) + ", SIGHUP)");
  return 0;
}

int on_restart(sd_event_source* /*source*/, const signalfd_siginfo* /*info*/, void* agent) {
  static_cast<Agent*>(agent)->restart();
  return 0;
}

// Returns the exit status, or kRunAgain.
int run(AgentConfig config, const StartNotes& notes) {
  if (!ccm::start_crypto()) {
    complain("cannot get random data; exiting");
    return 1;
  }
  const auto boot_id = ccm::load_boot_id(config.pair.boot_id_file);
  if (!boot_id) {
    complain(boot_id.error());
    return kExitConfig;
  }
  const auto pair_key = ccm::load_keys(config.pair.key_file);
  if (!pair_key) {
    complain(pair_key.error());
    return kExitConfig;
  }
  const auto lock = lock_state_dir(config.state_dir, config.pair.node);
  if (!lock) {
    complain(lock.error());
    return kExitRunning;
  }
  // Raise the priority, so that busy agents cannot delay the heartbeats to the partner and systemd. This needs root.
  ::setpriority(PRIO_PROCESS, 0, kNice);
  // Block signals before the first thread starts. A thread that received SIGTERM would end the process.
  sigset_t signals;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, SIGTERM);
  ::sigaddset(&signals, SIGINT);
  ::sigaddset(&signals, SIGHUP);
  ::sigaddset(&signals, SIGUSR2);
  ::sigprocmask(SIG_BLOCK, &signals, nullptr);
  ::signal(SIGPIPE, SIG_IGN);
  const SystemClock clock;
  auto log =
      RecordLog::open(config.state_dir, config.record_file_bytes, clock, *boot_id, journal_or_stderr(config.pair.node));
  if (!log) {
    complain(log.error());
    return 1;
  }
  const auto state =
      load_current_state(config.state_dir, config.pair.run_dir, {config.pair.pair, config.pair.node}, *boot_id);

  sd_event* raw_loop = nullptr;
  if (sd_event_default(&raw_loop) < 0) {
    complain("cannot create the event loop: out of memory or file descriptors");
    return 1;
  }
  const Loop loop(raw_loop);
  std::uint64_t run_id = 0;
  ccm::SystemRandom random;
  while (run_id == 0) random.fill(std::as_writable_bytes(std::span(&run_id, 1)));

  auto leftovers = end_leftovers(ledger_folder(config), kLeftoverTimeout);
  // A restart in place inherits the killed disk processes of the previous run.
  while (::waitpid(-1, nullptr, WNOHANG) > 0) {
  }
  const ccm::AcceptedConfig accepted("hapaird", config.source.file(), config.pair.run_dir);
  Agent agent(loop.get(), clock,
              {std::move(config), *boot_id, run_id, std::move(*log), std::move(leftovers), pair_key->storage});
  sd_event_add_signal(loop.get(), nullptr, SIGTERM, on_signal, &agent);
  sd_event_add_signal(loop.get(), nullptr, SIGINT, on_signal, &agent);
  sd_event_add_signal(loop.get(), nullptr, SIGHUP, on_hangup, &agent);
  sd_event_add_signal(loop.get(), nullptr, SIGUSR2, on_restart, &agent);
  if (const auto started = agent.start(state, notes); !started) {
    complain(started.error());
    return 1;
  }
  // The first ping starts the service manager's watchdog, so it must come after the start.
  set_service_timeout({});
  sd_event_set_watchdog(loop.get(), 1);
  sd_notify(0, "READY=1\nSTATUS=running; see hapair status");
  const int status = sd_event_loop(loop.get());
  if (status == 0 && agent.restarts_in_place()) {
    set_service_timeout(kRestartInPlaceTimeout);
    return kRunAgain;
  }
  if (status == 0 && !agent.leaves_pools_running()) accepted.remove();
  return status < 0 ? 1 : status;
}

// A reload that changes the list of pools starts this program again, with the same process ID.
int serve(AgentConfig config, const StartNotes& notes, char** argv) {
  if (const int status = run(std::move(config), notes); status != kRunAgain) return status;
  std::error_code ignored;
  ::execv(std::filesystem::read_symlink("/proc/self/exe", ignored).c_str(), argv);
  ::execv("/proc/self/exe", argv);  // the file was replaced by an upgrade
  complain("cannot restart for the reload");
  return 1;
}

// Queries the local Corosync for `hapair check`.
void ask_corosync(const QuorumSides& sides) {
  const auto found = preview_quorum(sides, std::chrono::seconds(3));
  const nlohmann::json answer = found ? nlohmann::json{{"problem", found->problem},
                                                       {"trouble", found->trouble},
                                                       {"text", found->text},
                                                       {"slack_ms", found->slack / std::chrono::milliseconds(1)}}
                                      : nlohmann::json{{"error", found.error()}};
  std::printf("%s\n", answer.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace).c_str());
}

}  // namespace
}  // namespace hapair::agent

int main(int argc, char** argv) {
  hapair::arguments::Parser parser{
      "hapaird: the failover daemon for one node of a storage pair\n"
      "exit status: 0 stopped on request, 1 failed, 2 usage error, 3 already running, 4 I/O or storage check failed, "
      "78 "
      "configuration error"};
  hapair::arguments::Command app = parser.root();
  std::string file = hapair::agent::kDefaultConfigFile;
  bool check = false;
  app.add_option("--config", file, "this node's configuration file").show_default();
  app.add_flag("--check", check, "validate the configuration, then exit");
  std::tuple<std::string, std::string, std::int64_t> corosync;
  const auto asks = app.add_option("--ask-corosync", corosync,
                                   "print Corosync's lease support as JSON, then exit (used by hapair check)")
                        .type_name("NODE PARTNER LEASE_MS");
  std::string mount_point;
  app.add_option("--check-io", mount_point, "check that a mounted file system works, then exit (used by the monitors)")
      .type_name("DIRECTORY");
  std::vector<std::string> frozen;
  app.add_option("--thaw", frozen, "thaw these file systems, then exit (used before a stop)")
      .type_name("DIRECTORY ...");
  std::vector<std::string> address;
  app.add_option("--address", address,
                 "start, stop or monitor a service address, then exit (used for address resources)")
      .type_name("ACTION IP PREFIX_LENGTH INTERFACE NAMESPACE [GATEWAY [CREATE [RUN_DIR]]]");
  std::vector<std::string> storage;
  app.add_option("--check-storage", storage,
                 "check that nothing on this node can write to this storage, then exit (used before a release)")
      .type_name("KIND:NAME ...");
  bool identify = false;
  app.add_flag("--identify-storage", identify,
               "read what the names on standard input lead to, then exit (used before a start)");
  std::vector<std::string> needs;
  app.add_option("--check-readiness", needs,
                 "print what this node lacks of these needs, then exit (used by the health checks)")
      .type_name("KIND:NAME:DETAIL ...");
  std::string script;
  app.add_option("--run-script", script, "run a program that no ordinary account can change (used for alert agents)")
      .type_name("FILE");
  parser.version(hapair::version_line("hapaird"));
  if (const auto status = parser.parse(argc, argv)) return *status == 0 ? 0 : 2;
  if (!script.empty()) return hapair::agent::run_if_trusted(script);
  if (!frozen.empty()) {
    std::ranges::for_each(frozen, hapair::agent::thaw);
    return 0;
  }
  if (!address.empty()) {
    address.resize(8);
    return hapair::agent::run_address_action(
        {address[0], address[1], address[2], address[3], address[4], address[5], address[6] == "true", address[7]});
  }
  if (identify) return (std::cout << hapair::agent::answer_identify_call(std::cin)).flush() ? 0 : 1;
  if (!needs.empty()) return hapair::agent::print_readiness_gaps(needs);
  if (!storage.empty()) {
    const auto holder = hapair::agent::find_holder(storage);
    if (holder) std::fprintf(stderr, "%s\n", hapair::escaped(*holder).c_str());
    return holder ? hapair::agent::kStorageInUse : 0;
  }
  if (!mount_point.empty()) {
    const auto works = hapair::agent::check_io(mount_point);
    if (!works) std::fprintf(stderr, "%s\n", works.error().c_str());
    return works ? 0 : hapair::agent::kIoCheckFailed;
  }
  if (asks.given()) {
    const auto& [node, partner, lease_ms] = corosync;
    hapair::agent::ask_corosync({.self = node, .partner = partner, .lease = std::chrono::milliseconds(lease_ms)});
    return 0;
  }
  auto config = hapair::agent::load_usable_config(file);
  if (!config) {
    for (const std::string& line : config.error()) hapair::agent::complain(line);
    if (check) return hapair::agent::kExitConfig;
    if (auto previous = hapair::agent::load_previous_config(file)) {
      return hapair::agent::serve(std::move(*previous), {.problems = config.error()}, argv);
    }
    hapair::agent::announce_refusal(file);
    return hapair::agent::kExitConfig;
  }
  if (check) {
    for (const std::string& missing : hapair::agent::programs_missing(*config)) {
      std::fprintf(stderr, "hapaird: %s\n", missing.c_str());
    }
    std::printf("%s: ok\n", file.c_str());
    return 0;
  }
  if (auto previous = hapair::agent::with_previous_pools(*config))
    return hapair::agent::serve(std::move(*previous), {.previous_pools = true}, argv);
  return hapair::agent::serve(std::move(*config), {}, argv);
}
