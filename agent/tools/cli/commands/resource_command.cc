// `hapair resource`. A restart goes to the node that serves the pool, and a cleanup to both.
#include <algorithm>
#include <chrono>
#include <memory>
#include <thread>
#include <utility>

#include "agent/config/policy_config.h"
#include "agent/core/model/event_kinds.h"
#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"
#include "agent/core/pool/pool_sequence.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/cli/commands/outcome.h"
#include "agent/tools/render/answer.h"
#include "ccm/base/enum_text.h"

namespace hapair::cli {
namespace {

using control::v1::Request;
using control::v1::StatusReply;

struct ResourceOptions {
  std::string title;  // POOL/NAME
  bool wait = false;
  [[nodiscard]] std::string pool() const { return title.substr(0, title.find('/')); }
  [[nodiscard]] std::string name() const { return title.substr(title.find('/') + 1); }
};

Request resource_request(const std::string& action, const ResourceOptions& options) {
  Request request;
  request.mutable_operation()->set_action(action);
  request.mutable_operation()->set_pool(options.pool());
  request.mutable_operation()->set_resource(options.name());
  return request;
}

// hapaird also starts a resource after a failed stop, so the status alone cannot show success. Check the events too.
Judgement judge_restart(const StatusReply& status, const control::v1::RecordsReply& events,
                        const ResourceOptions& options) {
  bool started = false;
  for (const auto& event : events.records()) {
    if (event.severity() == agent::Severity::error || event.kind() == event_kind::kResourceRestarting ||
        event.kind() == event_kind::kPoolState)
      return Outcome{false, event.text()};
    started |= event.kind() == event_kind::kResourceStarted || event.kind() == event_kind::kResourceRecovered;
  }
  const control::v1::PoolStatus* pool = pool_named(status, options.pool());
  if (pool == nullptr || pool->state() != agent::PoolState::serving)
    return Outcome{false, options.pool() + " no longer runs on " + status.node()};
  const bool all_run = std::ranges::all_of(
      pool->resources(), [](const auto& each) { return each.state() == agent::ResourceState::running; });
  return started && all_run ? Judgement({true, options.title + " was restarted on " + status.node()}) : std::nullopt;
}

std::expected<Outcome, Failure> wait_for_restart(const Common& common, std::uint64_t decision,
                                                 const ResourceOptions& options, const Ask& asker) {
  Request request;
  request.mutable_records()->set_decision(decision);
  // Trust a status only if the events read before it show the start, and those read after it show no failure.
  control::v1::RecordsReply earlier;
  return poll_until(
      common,
      [&](const StatusReply& status) -> Judgement {
        const auto events = asker(common, request);
        if (!events) return Outcome{false, events.error().text};
        const bool ended = judge_restart(status, std::exchange(earlier, events->records()), options).has_value();
        return ended ? judge_restart(status, earlier, options) : std::nullopt;
      },
      asker);
}

// A busy partner counts as unreachable for a moment. Use this only for requests that change nothing.
Ask with_retries(Ask asker) {
  return [asker = std::move(asker)](const Common& common, const Request& request) {
    constexpr int kTries = 20;
    auto reply = asker(common, request);
    for (int tries = 1; !reply && tries < kTries; ++tries) {
      std::this_thread::sleep_for(std::chrono::milliseconds(200));
      reply = asker(common, request);
    }
    return reply;
  };
}

Exit restart_resource(const Common& common, const ResourceOptions& options) {
  const OptionalStatus status = optional_status(common);
  const control::v1::PoolStatus* pool = status ? pool_named(*status, options.pool()) : nullptr;
  const bool remote = pool != nullptr && pool->partner_state() == agent::PoolState::serving &&
                      status->arbiter() != agent::ArbiterKind::pacemaker;
  const Ask asker = remote ? ask_partner_daemon : ask;
  auto reply = asker(common, resource_request("resource-restart", options));
  if (!reply) return complain(common, reply.error());
  const std::uint64_t decision = reply->command().decision();
  if (remote) reply->mutable_command()->set_decision(0);  // `hapair why` on this node would not find it
  const Wait wait = [&](const Common& same, const control::v1::CommandReply&) {
    return wait_for_restart(same, decision, options, remote ? with_retries(asker) : asker);
  };
  return report_command(common, reply->command(), options.wait ? wait : Wait());
}

Exit clean_up_resource(const Common& common, const ResourceOptions& options) {
  const Request request = resource_request("resource-cleanup", options);
  auto reply = ask(common, request);
  if (!reply) return complain(common, reply.error());
  control::v1::CommandReply& answer = *reply->mutable_command();
  if (answer.accepted()) {
    const auto theirs = ask_partner_daemon(common, request);
    answer.mutable_reason()->append(
        "; " + (theirs ? theirs->command().reason() : "not on the partner: " + theirs.error().text));
  }
  const Wait wait = [&options](const Common& same, const control::v1::CommandReply&) {
    return poll_until(same, [&options](const StatusReply& status) {
      const control::v1::PoolStatus* pool = pool_named(status, options.pool());
      return pool != nullptr && pool->stopped() ? judge_stored(status, options.pool())
                                                : judge_served(status, {options.pool()}, "");
    });
  };
  return report_command(common, answer, options.wait ? wait : Wait());
}

}  // namespace

void add_resource(CommandLine& line) {
  const auto given = std::make_shared<ResourceOptions>();
  const arguments::Command group =
      line.add_group("resource", {.what = "restart a resource or clear its failures, from either node",
                                  .example = "hapair resource restart pool-a/target --wait"});
  const auto add = [&](const std::string& name, const std::string& what,
                       Exit (*run)(const Common&, const ResourceOptions&)) {
    arguments::Command command = line.add(
        name, {.what = what, .example = "hapair resource " + name + " pool-a/target --wait"},
        [&line, given, run] { return run(line.common(), *given); }, group);
    command.add_option("resource", given->title, "the pool's and the resource's name")
        .type_name("POOL/NAME")
        .required()
        .check([](const std::string& title) {
          return title.contains('/') ? "" : "allowed: POOL/NAME, such as pool-a/fs";
        });
    command.add_flag("--wait", given->wait, "wait until the pool is served, and fail if that does not succeed");
  };
  add("restart", "restart a resource and those that come after it", restart_resource);
  add("cleanup", "forget the failures of a resource and its pool on both nodes, and retry now", clean_up_resource);
}

}  // namespace hapair::cli
