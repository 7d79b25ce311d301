// `hapair restart`: restarts both daemons under systemd, and leaves the pools running.
#include <unistd.h>

#include <algorithm>
#include <array>
#include <functional>
#include <string_view>

#include "agent/cli/commands/definitions.h"
#include "agent/cli/commands/reload_command.h"
#include "agent/cli/commands/restart_command.h"
#include "agent/cli/setup/pair_check.h"
#include "agent/config/agent_config.h"
#include "agent/core/model/transitions.h"
#include "agent/os/printable.h"
#include "agent/os/run_to_end.h"
#include "agent/render/answer.h"
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::cli {
namespace {

using control::v1::StatusReply;

constexpr Duration kRestartTimeout = std::chrono::minutes(2);

bool no_pool_moves(const StatusReply& status) {
  constexpr std::array<std::string_view, 7> kMoving{"requesting", "claiming", "fencing",  "acquiring",
                                                    "starting",   "stopping", "releasing"};
  return std::ranges::none_of(status.pools(),
                              [&](const auto& pool) { return std::ranges::count(kMoving, pool.state()) > 0; });
}

std::expected<StatusReply, Failure> wait_for_status(const Common& common, const std::string& what,
                                                    const std::function<bool(const StatusReply&)>& done) {
  const SystemClock clock;
  for (const Instant end = clock.now() + kRestartTimeout; clock.now() < end; ::usleep(100'000)) {
    if (const OptionalStatus status = optional_status(common); status && done(*status)) return *status;
  }
  return std::unexpected(Failure{Exit::failed, "timed out waiting until " + what + "; see hapair status"});
}

}  // namespace

std::expected<void, Failure> systemctl(std::vector<std::string> words) {
  words.insert(words.begin(), "/usr/bin/systemctl");
  const agent::ProcessResult ran = agent::run_to_end(
      {.argv = words, .environment = agent::usual_environment(), .input = {}, .timeout = kRestartTimeout});
  if (ran.end == agent::ProcessResult::End::exited && ran.code == 0) return {};
  return std::unexpected(
      Failure{Exit::failed, "systemctl " + words[1] + " failed: " + agent::printable_line(ran.reason + ran.err)});
}

// Restarts one daemon at a time, so that the partner never misses both for long. A hapaird of the first release does
// not handle SIGUSR2 and is killed by it, which also leaves its pools running.
std::expected<void, Failure> restart_daemons(const Common& common, bool await_partner) {
  if (!systemctl({"is-active", "--quiet", "hapaird.service"})) return systemctl({"try-restart", "ccmd.service"});
  const auto before = wait_for_status(common, "no pool is moving", no_pool_moves);
  if (!before) return std::unexpected(before.error());
  const bool paired = await_partner && before->partner_status().verdict() == heartbeat::Verdict::alive;
  const auto recovered = [&](const StatusReply& status) {
    return (status.ccm().running() || !before->ccm().running()) &&
           (!paired || status.partner_status().verdict() == heartbeat::Verdict::alive) &&
           std::ranges::none_of(status.pools(),
                                [](const auto& pool) { return pool.state() == agent::PoolState::probing; });
  };
  if (auto sent = systemctl({"kill", "--kill-who=main", "--signal=SIGUSR2", "hapaird.service"}); !sent) return sent;
  const auto restarted = wait_for_status(common, "hapaird is back", [&](const StatusReply& status) {
    return status.started_ns() != before->started_ns() && recovered(status);
  });
  if (!restarted) return std::unexpected(restarted.error());
  if (auto done = systemctl({"restart", "ccmd.service"}); !done) return done;
  const auto after = wait_for_status(common, "ccmd is back", [&](const StatusReply& status) {
    return status.ccm().running() && status.ccm().incarnation() != restarted->ccm().incarnation() &&
           (!paired || status.partner_status().verdict() == heartbeat::Verdict::alive);
  });
  if (!after) return std::unexpected(after.error());
  const auto pools = wait_for_reload(common);
  if (!pools) return std::unexpected(pools.error());
  if (!pools->refused().empty())
    return std::unexpected(
        Failure{Exit::failed, "the daemons were restarted, but the pools were not changed: " + pools->refused()});
  return {};
}

namespace {

Exit restart(const Common& common) {
  const auto config = agent::load_agent_config(common.config);
  const std::vector<std::string> problems = config ? key_problems(*config) : config.error().lines();
  if (!problems.empty()) {
    return complain(common, {Exit::configuration, problems.front() + ". Nothing was restarted; see hapair check"});
  }
  if (const auto done = restart_daemons(common, true); !done) return complain(common, done.error());
  if (common.json) {
    print_json({{"restarted", true}});
  } else {
    print("The running daemons were restarted; no pool was stopped.\n");
  }
  return Exit::ok;
}

}  // namespace

void add_restart(CommandLine& line) {
  line.add(
      "restart",
      {.what = "restart hapaird and ccmd while the pools keep running",
       .example = "hapair restart",
       .endings = {{0, "success"}, {1, "failed"}, {2, "usage error"}, {78, "configuration error"}},
       .notes =
           "Use it after an upgrade or a configuration change. It needs systemd, and first waits until no pool moves."},
      [&line] { return restart(line.common()); });
}

}  // namespace hapair::cli
