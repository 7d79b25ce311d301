// `hapair pool` and `hapair standby`.
#include <memory>

#include "agent/core/model/event_kinds.h"
#include "agent/core/model/hold_cause.h"
#include "agent/tools/cli/apply/apply_commands.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/cli/commands/hold_options.h"
#include "agent/tools/cli/commands/outcome.h"
#include "agent/tools/render/answer.h"

namespace hapair::cli {
namespace {

using control::v1::StatusReply;

struct OperationOptions {
  std::string pool;
  std::string node;
  std::string mode;
  bool ignore_vetoes = false;
  bool wait = false;
  HoldOptions hold;
};

Exit run_operation(const Common& common, const std::string& action, const OperationOptions& options, const Wait& wait) {
  const auto seconds = options.hold.seconds();
  if (!seconds) return complain(common, seconds.error());
  if ((*seconds != 0 || !options.hold.reason.empty()) && action.ends_with("-off"))
    return complain(common, {Exit::usage, "--reason and --for apply only to \"on\""});
  control::v1::Request request;
  control::v1::OperationRequest& what = *request.mutable_operation();
  what.set_action(action);
  what.set_pool(options.pool);
  what.set_node(options.node);
  what.set_ignore_vetoes(options.ignore_vetoes);
  what.set_reason(options.hold.reason);
  agent::set_cause(what, agent::HoldCause::operator_);
  what.set_seconds(*seconds);
  what.set_shorten(options.hold.shorten);
  return run_command(common, request, options.wait ? wait : Wait());
}

Exit operate(const Common& common, const std::string& action, const OperationOptions& options, const Judge& judge) {
  const Wait wait = [&judge](const Common& same, const control::v1::CommandReply&) { return poll_until(same, judge); };
  return run_operation(common, action, options, wait);
}

Exit move_pool(const Common& common, const OperationOptions& options) {
  const Wait wait = [&options](const Common& same,
                               const control::v1::CommandReply& answer) -> std::expected<Outcome, Failure> {
    const OptionalStatus status = optional_status(same);
    const bool here = status && status->node() == options.node;
    auto moved =
        wait_for_move(here ? DecisionWatch::Goal::served_here : DecisionWatch::Goal::served_by_partner)(same, answer);
    if (!moved) return moved;
    if (!moved->succeeded)
      return Outcome{false,
                     moved->text + ". The pool is still pinned; to undo that, run: hapair pool clear " + options.pool};
    return poll_until(same,
                      [&options](const StatusReply& now) { return judge_served(now, {options.pool}, options.node); });
  };
  return run_operation(common, "pool-move", options, wait);
}

// The answer comes when hapaird has read the disks, so this always waits.
Exit accept_storage(const Common& common, OperationOptions options) {
  const Wait wait = [](const Common& same, const control::v1::CommandReply& answer) {
    control::v1::Request request;
    request.mutable_records()->set_decision(answer.decision());
    return poll_until(same, [&](const StatusReply&) -> Judgement {
      const auto reply = ask(same, request);
      if (!reply) return Outcome{false, reply.error().text};
      for (const control::v1::RecordEntry& record : reply->records().records()) {
        const bool accepted = record.kind() == event_kind::kStorageAccepted;
        if (accepted || record.kind() == event_kind::kStorageNotAccepted) return Outcome{accepted, record.text()};
      }
      return std::nullopt;
    });
  };
  options.wait = true;
  return run_operation(common, "pool-accept-storage", options, wait);
}

// An empty `node` is this one.
std::expected<Outcome, Failure> wait_for_standby(const Common& common, const std::string& node, bool on) {
  const auto config = agent::load_agent_config(common.config);
  const bool pools_return = !on && config && config->giveback.automatic;
  const Judge judge = [&](const StatusReply& status) {
    const std::string& name = node.empty() ? status.node() : node;
    return pools_return ? judge_returned(status, name) : judge_standby(status, name, on);
  };
  return poll_until(common, judge, ask, pools_return ? config->giveback.stable : Duration());
}

void add_wait(arguments::Command command, OperationOptions& options) {
  command.add_flag("--wait", options.wait, "wait for the outcome, and fail if it does not succeed");
}

}  // namespace

void add_pool(CommandLine& line) {
  const auto given = std::make_shared<OperationOptions>();
  const arguments::Command group =
      line.add_group("pool", {.what = "show, add, grow, remove, stop, start or pin the pools, from either node",
                              .example = "hapair pool stop pool-a --wait"});
  add_pool_views(line, group);
  add_pool_edits(line, group);
  add_pool_grow(line, group);
  add_pool_tools(line, group);
  const auto add = [&](const std::string& name, Help help, std::function<Exit()> run) {
    arguments::Command command = line.add(name, std::move(help), std::move(run), group);
    command.add_option("pool", given->pool, "the pool's name").type_name("POOL").required();
    add_wait(command, *given);
    return command;
  };
  const Judge stored = [given](const StatusReply& status) { return judge_stored(status, given->pool); };
  given->hold.add_to(add(
      "stop", {.what = "stop a pool, and keep it stopped on both nodes", .example = "hapair pool stop pool-a --wait"},
      [&line, given] {
        return operate(line.common(), "pool-stop", *given,
                       [&](const StatusReply& status) { return judge_stopped(status, given->pool); });
      }));
  add("start", {.what = "start a pool that was stopped", .example = "hapair pool start pool-a --wait"}, [&line, given] {
    return operate(line.common(), "pool-start", *given,
                   [&](const StatusReply& status) { return judge_served(status, {given->pool}, ""); });
  });
  arguments::Command move = add("move",
                                {.what = "move a pool, and keep it there until hapair pool clear",
                                 .example = "hapair pool move pool-a beta --wait",
                                 .notes = "The pool still fails over if that node fails, and is given back to it."},
                                [&line, given] { return move_pool(line.common(), *given); });
  move.add_option("node", given->node, "the node that is to serve it").type_name("NODE").required();
  move.add_flag("--ignore-vetoes", given->ignore_vetoes,
                "override veto checks, a configuration mismatch and readiness checks");
  given->hold.add_to(move);
  add("clear", {.what = "let a moved pool return to its home node", .example = "hapair pool clear pool-a"},
      [&line, given, stored] { return operate(line.common(), "pool-clear", *given, stored); });
  line.add(
          "accept-storage",
          {.what = "record that a pool's storage was replaced on purpose",
           .example = "hapair pool accept-storage pool-a",
           .notes = "From now on, both nodes start the pool only on the storage that this node sees."},
          [&line, given] { return accept_storage(line.common(), *given); }, group)
      .add_option("pool", given->pool, "the pool's name")
      .type_name("POOL")
      .required();
  arguments::Command maintenance =
      add("maintenance",
          {.what = "stop or resume monitoring, moving and taking over one pool",
           .example = "hapair pool maintenance pool-a on"},
          [&line, given, stored] { return operate(line.common(), "pool-maintenance-" + given->mode, *given, stored); });
  given->hold.add_to(maintenance);
  maintenance.add_option("mode", given->mode, "on or off")
      .type_name("on|off")
      .required()
      .check([](const std::string& mode) { return mode == "on" || mode == "off" ? "" : "allowed: on, off"; });
}

void add_standby(CommandLine& line) {
  const auto given = std::make_shared<OperationOptions>();
  const arguments::Command group = line.add_group(
      "standby", {.what = "empty a node, for example to patch it", .example = "hapair standby on --wait"});
  for (const bool on : {true, false}) {
    const std::string name = on ? "on" : "off";
    const Wait wait = [given, on](const Common& common, const control::v1::CommandReply&) {
      return wait_for_standby(common, given->node, on);
    };
    arguments::Command command = line.add(
        name,
        {.what = on ? "move a node's pools to its partner, and take none, even if the partner fails"
                    : "let the node serve pools again",
         .example = "hapair standby " + name + " --wait"},
        [&line, given, name, wait] { return run_operation(line.common(), "standby-" + name, *given, wait); }, group);
    command.add_option("node", given->node, "the node (default: this one)").type_name("NODE");
    if (on) given->hold.add_to(command);
    if (!on) command.add_flag("--ignore-vetoes", given->ignore_vetoes, "even if its configuration is outdated");
    add_wait(command, *given);
  }
}

}  // namespace hapair::cli
