#include "agent/tools/cli/apply/daemon_control.h"

#include <fmt/format.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cstring>
#include <functional>
#include <string_view>
#include <tuple>
#include "agent/base/os/printable.h"
#include "agent/base/os/run_to_end.h"
#include "agent/core/model/moving.h"
#include "agent/core/model/transitions.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/oldest_partner.h"
#include "heartbeat/verdict.h"

namespace hapair::cli {
namespace {

using control::v1::StatusReply;

constexpr Duration kRestartTimeout = std::chrono::minutes(2);
constexpr Duration kBusyWait = std::chrono::seconds(4);
constexpr int kBusyRetries = 4;

bool no_pool_moves(const StatusReply& status) {
  return std::ranges::none_of(status.pools(), agent::is_moving, &control::v1::PoolStatus::state);
}

std::expected<StatusReply, Failure> wait_for_status(const Common& common, const std::string& what,
                                                    const std::function<bool(const StatusReply&)>& done,
                                                    Duration timeout = kRestartTimeout) {
  const SystemClock clock;
  for (const Instant end = clock.now() + timeout; clock.now() < end; ::usleep(100'000)) {
    if (const OptionalStatus status = optional_status(common); status && done(*status)) return *status;
  }
  return std::unexpected(Failure{Exit::failed, "timed out waiting until " + what + "; see hapair status"});
}

std::expected<ReloadOutcome, Failure> reload_once(const Common& common) {
  control::v1::Request request;
  request.mutable_reload();
  const auto reply = ask(common, request);
  if (!reply) return std::unexpected(reply.error());
  const control::v1::CommandReply& answer = reply->command();
  if (!answer.under_way()) return ReloadOutcome{answer.accepted(), answer.reason(), false, answer.retry()};
  const auto outcome = wait_for_reload(common);
  if (!outcome) return std::unexpected(outcome.error());
  if (outcome->refused().empty()) return ReloadOutcome{true, "applied: " + answer.reason()};
  return ReloadOutcome{
      false, (outcome->partly_applied() ? "" : "the previous configuration is still active: ") + outcome->refused(),
      outcome->partly_applied(), outcome->retry()};
}

}  // namespace

std::expected<control::v1::ConfigurationStatus, Failure> wait_for_reload(const Common& common) {
  constexpr Duration kLongestRestart = std::chrono::seconds(30);
  const SystemClock clock;
  for (Instant answered_at = clock.now();; ::usleep(50'000)) {
    const OptionalStatus status = optional_status(common);
    if (status && !status->configuration().reloading()) return status->configuration();
    if (status) answered_at = clock.now();
    if (clock.now() - answered_at > kLongestRestart)
      return std::unexpected(Failure{
          Exit::not_running, "hapaird ended during the reload; hapair status shows the outcome once it runs again"});
  }
}

std::expected<void, Failure> wait_for_stored_standby(const Common& common) {
  const auto status = wait_for_status(common, "the standby is stored", &StatusReply::standby_stored);
  if (!status) return std::unexpected(status.error());
  return {};
}

// Even a brief silence of the partner makes hapaird busy, and a refusal can leave the nodes with different files.
std::expected<ReloadOutcome, Failure> request_reload(const Common& common) {
  for (int retries = 0;; ++retries) {
    auto outcome = reload_once(common);
    const bool busy = outcome && outcome->retry;
    if (!busy || retries == kBusyRetries) return outcome;
    ::sleep(1);  // the status does not show every cause
    std::ignore = wait_for_status(common, "no pool is moving", no_pool_moves, kBusyWait);
  }
}

std::expected<void, Failure> systemctl(std::vector<std::string> words) {
  words.insert(words.begin(), "/usr/bin/systemctl");
  const agent::ProcessResult ran = agent::run_tool(words, kRestartTimeout);
  if (ran.succeeded()) return {};
  return std::unexpected(
      Failure{Exit::failed, "systemctl " + words[1] + " failed: " + agent::printable_line(ran.reason + ran.err)});
}

// Restarts one daemon at a time, so that the partner never misses both for long.
std::expected<void, Failure> restart_daemons(const Common& common, bool await_partner) {
  if (!systemctl({"is-active", "--quiet", "hapaird.service"})) return systemctl({"try-restart", "ccmd.service"});
  const auto before = wait_for_status(common, "no pool is moving", no_pool_moves);
  if (!before) return std::unexpected(before.error());
  for (const auto& [node, release] : {std::pair(before->node(), before->version()),
                                      std::pair(before->partner(), before->partner_status().version())}) {
    if (!release.empty() && ::strverscmp(release.c_str(), std::string(kOldestPartner).c_str()) < 0)
      return std::unexpected(
          Failure{Exit::failed, fmt::format("{} runs hapair {}. Upgrade both nodes to {} first; nothing was restarted",
                                            node, agent::printable_line(release), kOldestPartner)});
  }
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

}  // namespace hapair::cli
