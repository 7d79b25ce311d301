#include "agent/tools/cli/pacemaker/cluster_commands.h"

#include <fmt/core.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <fstream>
#include <iterator>
#include <optional>
#include <span>

#include "agent/base/state/state_format.h"
#include "agent/config/agent_config.h"
#include "agent/config/policy_config.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/model/transitions.h"
#include "agent/tools/render/answer.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/join.h"
#include "ccm/base/time.h"
#include "ccm/config/pair_config.h"
#include "ccm/wire/names.h"
#include "ccm/wire/observation.h"
#include "heartbeat/verdict.h"

namespace hapair::cli {
namespace {

using control::v1::PoolStatus;
using control::v1::Request;
using control::v1::StatusReply;

constexpr useconds_t kPollInterval = 20'000;
constexpr std::uint32_t kOutlivesWaitS = 3;
constexpr useconds_t kRestartPollInterval = 100'000;
constexpr Duration kRestartTimeout = std::chrono::seconds(8);  // time for systemd to detect a hang and restart hapaird

// OCF Resource Agent API 1.1.
namespace ocf {
constexpr int kSuccess = 0;
constexpr int kGeneric = 1;
constexpr int kArgs = 2;
constexpr int kInstalled = 5;
constexpr int kNotRunning = 7;
constexpr int kRunningPromoted = 8;
constexpr int kFailedPromoted = 9;
constexpr int kDegraded = 190;
constexpr int kDegradedPromoted = 191;
}  // namespace ocf

Exit exit_of(int status) { return static_cast<Exit>(status); }

const PoolStatus* pool_in(const StatusReply& status, const std::string& name) {
  const auto& pools = status.pools();
  const auto it = std::ranges::find_if(pools, [&](const PoolStatus& pool) { return pool.name() == name; });
  return it == pools.end() ? nullptr : &*it;
}

std::string no_such_pool(const StatusReply& status, const std::string& name) {
  std::string known;
  for (const PoolStatus& pool : status.pools()) append_item(known, pool.name());
  return fmt::format("pair {} has no pool {}; its pools are: {}", status.pair(), name, known);
}

std::expected<void, Failure> order(const Common& common, const ClusterOptions& options, bool promoted) {
  Request request;
  request.mutable_cluster()->set_pool(options.pool);
  request.mutable_cluster()->set_promote(promoted);
  request.mutable_cluster()->set_above(options.above);
  // promote() withdraws the request if it times out. The request also expires, in case this process is killed.
  if (promoted) request.mutable_cluster()->set_seconds(options.timeout_s + kOutlivesWaitS);
  const auto reply = ask(common, request);
  if (!reply) return std::unexpected(Failure{reply.error().exit, "refused: " + reply.error().text});
  if (!reply->command().accepted()) {
    return std::unexpected(Failure{Exit::failed, "refused: " + reply->command().reason()});
  }
  return {};
}

enum class Progress : std::uint8_t { done, under_way, impossible };

Progress promotion(const PoolStatus& pool) {
  if (pool.state() == agent::PoolState::serving) return Progress::done;
  return pool.ordered() ? Progress::under_way : Progress::impossible;
}

bool at_rest(const PoolStatus& pool) {
  return pool.state() == agent::PoolState::released || pool.state() == agent::PoolState::elsewhere ||
         pool.state() == agent::PoolState::unsettled;
}

// A demotion is complete only when the ownership record shows it, so that a restarted hapaird cannot resume the pool.
Progress demotion(const PoolStatus& pool) {
  if (pool.state() == agent::PoolState::failed) return Progress::impossible;
  return at_rest(pool) && !pool.may_be_held() ? Progress::done : Progress::under_way;
}

// The monitor waits while a pool is in transition, because it cannot yet report the pool as running or stopped.
Progress settling(const PoolStatus& pool) {
  const bool known = at_rest(pool) || pool.state() == agent::PoolState::serving ||
                     pool.state() == agent::PoolState::failed || pool.state() == agent::PoolState::asking ||
                     pool.state() == agent::PoolState::requesting || pool.state() == agent::PoolState::claiming ||
                     pool.state() == agent::PoolState::fencing;
  return known ? Progress::done : Progress::under_way;
}

std::string where_it_stands(const StatusReply& status, const PoolStatus& pool) {
  std::string text = fmt::format("{} is in state {}: {}", pool.name(), pool.state(), pool.reason());
  if (!status.reason().empty()) text += fmt::format(" ({}; {})", status.reason(), status.to_do());
  return text;
}

// Polls until the pool has reached the requested state.
std::expected<PoolStatus, Failure> await(const Common& common, const ClusterOptions& options, Instant end,
                                         Progress (*look)(const PoolStatus&)) {
  const SystemClock clock;
  const auto failed = [](std::string why) { return std::unexpected(Failure{Exit::failed, std::move(why)}); };
  while (true) {
    const auto status = status_of(common);
    if (!status) return std::unexpected(status.error());
    const PoolStatus* pool = pool_in(*status, options.pool);
    if (pool == nullptr) return failed(no_such_pool(*status, options.pool));
    switch (look(*pool)) {
      case Progress::done:
        return *pool;
      case Progress::impossible:
        return failed(where_it_stands(*status, *pool));
      case Progress::under_way:
        break;
    }
    if (clock.now() >= end) {
      return failed(fmt::format("timed out after {} s; {}", options.timeout_s, where_it_stands(*status, *pool)));
    }
    ::usleep(kPollInterval);
  }
}

// Describes a lost rail, mailbox disk or ccmd. The pool is then served with less redundancy than configured.
std::string degraded(const StatusReply& status) {
  if (!status.ccm().running()) return "ccmd is not running on this node";
  // A disconnected link counts as a fault only while the partner is known to be running.
  const std::string& verdict = status.partner_status().verdict();
  const bool partner_there = verdict == heartbeat::Verdict::alive || verdict == heartbeat::Verdict::interconnect_lost ||
                             verdict == heartbeat::Verdict::storage_stalled;
  for (const auto& rail : status.ccm().rails()) {
    if (partner_there && rail.handshake() != ccm::HandshakeState::connected)
      return fmt::format("rail {} is {}", rail.name(), rail.handshake());
  }
  for (const auto& network : status.ccm().networks()) {
    const bool lost = network.is_disk() ? network.state() == ccm::NetworkState::unsent
                                        : partner_there && network.state() != ccm::NetworkState::beats;
    if (lost) {
      return fmt::format("{} {} is {}", network.is_disk() ? "mailbox disk" : "network", network.name(),
                         network.state());
    }
  }
  if (status.mailbox_troubles_size() > 0) return status.mailbox_troubles(0);
  return {};
}

// Returns an error if Pacemaker and hapair name this node differently: the wrong node could be reported as failed.
std::string misnamed(const StatusReply& status, const std::string& node) {
  const std::string& known = status.node_in_cluster();
  // Pacemaker ignores case.
  if (node.empty() || known.empty() || ::strcasecmp(node.c_str(), known.c_str()) == 0) return {};
  return fmt::format(
      "this node is \"{0}\" in the cluster but \"{1}\" in hapair's configuration, so the wrong node could be reported "
      "as down. Set \"pacemaker\": {{\"node\": \"{0}\"}} here and the same name as \"partner_node\" on {2}, then "
      "restart hapaird",
      node, known, status.partner());
}

// Whether the pool may be running, by the ownership record, for use while hapaird is down. Empty if unknown.
std::optional<bool> may_run_by_record(const Common& common, const std::string& pool) {
  const auto config = agent::load_agent_config(common.config, agent::AgentPlaces::from_environment());
  if (!config) return std::nullopt;
  const std::string path = config->state_dir + "/state";
  // Use lstat, so that a symbolic link to an unmounted disk is not mistaken for a missing record.
  struct stat st{};
  if (::lstat(path.c_str(), &st) != 0) return errno == ENOENT ? std::optional(false) : std::nullopt;
  std::ifstream in(path, std::ios::binary);
  const std::string bytes{std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
  const auto state = agent::decode_state({config->pair.pair, config->pair.node}, std::as_bytes(std::span(bytes)));
  const auto boot_id = ccm::load_boot_id(config->pair.boot_id_file);
  if (!state || !boot_id) return std::nullopt;
  if (state->boot_id != *boot_id) return false;
  const auto entry = std::ranges::find_if(state->pools, [&](const auto& each) { return each.pool.view() == pool; });
  return entry != state->pools.end() && entry->held;
}

Instant end_of(const ClusterOptions& options) { return SystemClock().now() + std::chrono::seconds(options.timeout_s); }

// systemd quickly restarts a dead or hung hapaird, which then resumes its pools. Until then, the pools must not be
// reported as stopped or failed. Returns true if the caller should retry.
bool comes_again(const Common& common, const ClusterOptions& options, const Failure& failure, Instant end) {
  if (failure.exit != Exit::not_running || SystemClock().now() >= end) return false;
  if (!options.started && !may_run_by_record(common, options.pool).value_or(false)) return false;
  ::usleep(kRestartPollInterval);
  return true;
}

std::expected<PoolStatus, Failure> demote_until(const Common& common, const ClusterOptions& options, Instant end) {
  if (const auto ordered = order(common, options, false); !ordered) return std::unexpected(ordered.error());
  return await(common, options, end, demotion);
}

}  // namespace

std::expected<StatusReply, Failure> status_of(const Common& common) {
  Request request;
  request.mutable_status();
  auto reply = ask(common, request);
  if (!reply) return std::unexpected(reply.error());
  return std::move(*reply->mutable_status());
}

Exit promote(const Common& common, const ClusterOptions& options) {
  const Instant end = end_of(options);
  if (const auto ordered = order(common, options, true); !ordered) {
    return complain(common, {Exit::failed, ordered.error().text});
  }
  const auto pool = await(common, options, end, promotion);
  if (pool) {
    if (common.json) {
      print_json({{"pool", options.pool}, {"epoch", pool->epoch()}});
    } else {
      print(fmt::format("{}\n", pool->epoch()));
    }
    return Exit::ok;
  }
  static_cast<void>(order(common, options, false));
  return complain(common, {Exit::failed, pool.error().text});
}

Exit epoch_to_keep(const Common& common, const ClusterOptions& options) {
  const auto status = status_of(common);
  if (!status) return complain(common, status.error());
  const PoolStatus* pool = pool_in(*status, options.pool);
  if (pool == nullptr) return complain(common, {Exit::failed, no_such_pool(*status, options.pool)});
  const std::uint64_t known = std::max({options.above, pool->highest_epoch(), pool->epoch(), pool->claim()});
  if (known > agent::kHighestKeptEpoch) {
    return complain(common, {Exit::failed, fmt::format("epoch {} is out of range for {}", known, options.pool)});
  }
  if (common.json) {
    print_json({{"pool", options.pool}, {"epoch", known + agent::kClaimReach}});
  } else {
    print(fmt::format("{}\n", known + agent::kClaimReach));
  }
  return Exit::ok;
}

Exit demote(const Common& common, const ClusterOptions& options) {
  const Instant end = end_of(options);
  const Instant restart_end = std::min(end, SystemClock().now() + kRestartTimeout);
  auto pool = demote_until(common, options, end);
  while (!pool && comes_again(common, options, pool.error(), restart_end)) pool = demote_until(common, options, end);
  if (!pool) return complain(common, {Exit::failed, pool.error().text});
  if (common.json) print_json({{"pool", options.pool}, {"state", pool->state()}});
  return Exit::ok;
}

Exit cluster_monitor(const Common& common, const ClusterOptions& options) {
  const Instant end = end_of(options);
  const Instant restart_end = std::min(end, SystemClock().now() + kRestartTimeout);
  auto status = status_of(common);
  while (!status && comes_again(common, options, status.error(), restart_end)) status = status_of(common);
  if (!status && status.error().exit == Exit::not_running) {
    const auto may_run = may_run_by_record(common, options.pool);
    if (may_run && !*may_run) {
      std::fprintf(stderr, "hapaird is not running, and left no resource of %s running\n", options.pool.c_str());
      return exit_of(ocf::kNotRunning);
    }
    complain(common, status.error());
    return exit_of(ocf::kGeneric);
  }
  if (!status && status.error().other_release) {
    complain(common, {Exit::failed,
                      status.error().text + "; after an upgrade, run systemctl restart hapaird (pools keep running)"});
    return exit_of(ocf::kInstalled);
  }
  if (!status) {
    complain(common, status.error());
    return exit_of(status.error().exit == Exit::configuration ? ocf::kInstalled : ocf::kGeneric);
  }
  const PoolStatus* runs = pool_in(*status, options.pool);
  const bool may_run = runs != nullptr && !at_rest(*runs);
  if (status->arbiter() != agent::ArbiterKind::pacemaker && may_run) {
    complain(common,
             {Exit::failed,
              fmt::format("{} is {} here, but this node's arbiter is \"{}\", so the cluster does not control it",
                          options.pool, runs->state(), status->arbiter())});
    return exit_of(ocf::kGeneric);
  }
  if (status->arbiter() != agent::ArbiterKind::pacemaker) {
    complain(
        common,
        {Exit::failed,
         fmt::format(
             "this node's arbiter is \"{}\"; set \"arbiter\": \"pacemaker\" in its configuration and restart hapaird",
             status->arbiter())});
    return exit_of(ocf::kInstalled);
  }
  const PoolStatus* pool = pool_in(*status, options.pool);
  if (pool == nullptr) {
    complain(common, {Exit::failed, no_such_pool(*status, options.pool)});
    return exit_of(ocf::kArgs);
  }
  if (const std::string wrong = misnamed(*status, options.node); !wrong.empty()) {
    complain(common, {Exit::failed, wrong});
    return exit_of(ocf::kArgs);
  }
  if (status->state() == agent::NodeState::offline) {
    complain(common, {Exit::failed, fmt::format("the state of {} is unknown because this node is offline ({}; {})",
                                                options.pool, status->reason(), status->to_do())});
    return exit_of(ocf::kGeneric);
  }
  if (settling(*pool) == Progress::under_way) {
    const auto settled = await(common, options, end, settling);
    if (settled) return cluster_monitor(common, options);
    complain(common, {Exit::failed, settled.error().text});
    return exit_of(ocf::kGeneric);
  }
  if (pool->state() == agent::PoolState::failed) {
    complain(common, {Exit::failed, where_it_stands(*status, *pool)});
    return exit_of(ocf::kFailedPromoted);
  }
  const bool promoted = pool->state() == agent::PoolState::serving;
  if (!promoted && pool->failed_here()) std::fprintf(stderr, "%s\n", where_it_stands(*status, *pool).c_str());
  const std::string less = degraded(*status);
  if (common.json) print_json({{"pool", options.pool}, {"state", pool->state()}, {"degraded", less}});
  if (less.empty()) return exit_of(promoted ? ocf::kRunningPromoted : ocf::kSuccess);
  std::fprintf(stderr, "degraded: %s\n", less.c_str());
  return exit_of(promoted ? ocf::kDegradedPromoted : ocf::kDegraded);
}

}  // namespace hapair::cli
