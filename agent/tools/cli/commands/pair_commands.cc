// `hapair pair stop` and `hapair pair start`.
#include <fmt/core.h>
#include <unistd.h>
#include <algorithm>
#include <memory>
#include "agent/core/model/hold_cause.h"
#include "agent/health/holds/hold_notes.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/cli/commands/outcome.h"
#include "agent/tools/render/answer.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/join.h"
#include "heartbeat/verdict.h"

namespace hapair::cli {
namespace {

using control::v1::StatusReply;
using PoolNames = std::vector<std::string>;

bool is_stopped_with_pair(const StatusReply& status, const std::string& pool) {
  return std::ranges::any_of(status.health().holds(), [&pool](const control::v1::Hold& hold) {
    return hold.kind() == agent::HoldKind::stopped && hold.subject() == pool &&
           agent::cause_of(hold) == agent::HoldCause::pair_stop;
  });
}

bool is_stopped_for_a_time(const StatusReply& status, const std::string& pool) {
  return std::ranges::any_of(status.health().holds(), [&pool](const control::v1::Hold& hold) {
    return hold.kind() == agent::HoldKind::stopped && hold.subject() == pool && hold.has_left_ns();
  });
}

// A pool that an operator has stopped alone is left out, so that it stays stopped afterwards. A time limit is
// replaced, because it would start the pool while the pair is stopped.
PoolNames pools_of_pair(const StatusReply& status, bool stop) {
  PoolNames names;
  for (const auto& pool : status.pools()) {
    if (!pool.stopped() || is_stopped_with_pair(status, pool.name()) ||
        (stop && is_stopped_for_a_time(status, pool.name())))
      names.push_back(pool.name());
  }
  return names;
}

// Every pool is asked, even after a refusal.
std::string request_change(const Common& common, const StatusReply& status, const PoolNames& pools, bool stop) {
  std::string refusals;
  for (const std::string& pool : pools) {
    if (is_stopped_with_pair(status, pool) == stop) continue;
    control::v1::Request request;
    request.mutable_operation()->set_action(stop ? "pool-stop" : "pool-start");
    request.mutable_operation()->set_pool(pool);
    if (stop) agent::set_cause(*request.mutable_operation(), agent::HoldCause::pair_stop);
    const auto reply = ask(common, request);
    if (!reply || !reply->command().accepted())
      append_item(refusals, pool + ": " + (reply ? reply->command().reason() : reply.error().text), "; ");
  }
  return refusals;
}

// Either node may be the first to return, so each must know that the holds end with its next boot.
bool partner_knows_reason(const Common& common, const PoolNames& pools) {
  control::v1::Request request;
  request.mutable_status();
  const SystemClock clock;
  for (const Instant end = clock.now() + std::chrono::seconds(15); clock.now() < end; ::usleep(200'000)) {
    const auto theirs = ask_partner_daemon(common, request);
    if (theirs && std::ranges::all_of(
                      pools, [&](const std::string& pool) { return is_stopped_with_pair(theirs->status(), pool); }))
      return true;
  }
  return false;
}

std::expected<Outcome, Failure> wait_for_stop(const Common& common, const PoolNames& pools) {
  bool alive = false;
  auto outcome = poll_until(common, [&](const StatusReply& status) -> Judgement {
    alive = status.partner_status().verdict() == heartbeat::Verdict::alive;
    Outcome all{true, ""};
    for (const auto& pool : status.pools()) {
      const Judgement one = judge_stopped(status, pool.name());
      if (!one) return std::nullopt;
      if (!one->succeeded) all = *one;
    }
    return all;
  });
  if (!outcome || !outcome->succeeded) return outcome;
  outcome->text = "All pools are stopped, and both servers can be switched off. Service resumes after a boot";
  outcome->text += alive && partner_knows_reason(common, pools) ? "." : " of this node, or with hapair pair start.";
  return outcome;
}

Exit change_pair(const Common& common, bool stop, bool dry_run) {
  control::v1::Request request;
  request.mutable_status();
  const auto reply = ask(common, request);
  if (!reply) return complain(common, reply.error());
  const PoolNames pools = pools_of_pair(reply->status(), stop);
  std::expected<Outcome, Failure> outcome =
      Outcome{true, fmt::format("It would {}: {}. Nothing was changed, because of --dry-run.", stop ? "stop" : "start",
                                pools.empty() ? "no pool" : joined(pools))};
  if (!dry_run) {
    if (const std::string refusals = request_change(common, reply->status(), pools, stop); !refusals.empty())
      return complain(common, {Exit::failed, "refused: " + refusals});
    outcome = stop ? wait_for_stop(common, pools)
                   : poll_until(common, [&pools](const StatusReply& now) { return judge_served(now, pools, ""); });
  }
  if (!outcome) return complain(common, outcome.error());
  if (outcome->text.empty()) outcome->text = "Every pool was stopped on its own; use hapair pool start.";
  common.json
      ? print_json(
            {{"dry_run", dry_run}, {"pools", pools}, {"succeeded", outcome->succeeded}, {"outcome", outcome->text}})
      : print(outcome->text + "\n");
  return outcome->succeeded ? Exit::ok : Exit::failed;
}

}  // namespace

void add_pair(CommandLine& line) {
  const auto dry_run = std::make_shared<bool>(false);
  const arguments::Command group = line.add_group(
      "pair", {.what = "stop or start all pools, for example for a power outage", .example = "hapair pair stop"});
  for (const bool stop : {true, false}) {
    const std::string name = stop ? "stop" : "start";
    line.add(
            name,
            {.what = stop ? "stop all pools where they are, until a node boots" : "start them again without a boot",
             .example = "hapair pair " + name},
            [&line, dry_run, stop] { return change_pair(line.common(), stop, *dry_run); }, group)
        .add_flag("--dry-run", *dry_run, "name the pools and change nothing");
  }
}

}  // namespace hapair::cli
