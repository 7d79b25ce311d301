// `hapair drbd`: the changes to a copy that can cost data, and that hapair therefore never makes on its own.

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <memory>

#include "agent/base/os/printable.h"
#include "agent/base/os/run_to_end.h"
#include "agent/config/agent_config.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/render/answer.h"
#include "agent/types/drbd/drbd_config.h"
#include "agent/types/drbd/drbd_resource.h"
#include "agent/types/drbd/drbd_setup.h"
#include "agent/types/pool_usages.h"
#include "ccm/base/enum_text.h"

namespace hapair::cli {
namespace {

struct DrbdOptions {
  std::string pool;
  bool certain = false;
  bool mkfs = false;
};

struct CopyFacts {
  agent::DrbdConfig drbd;
  agent::DrbdState state;
  std::string partner;
  std::vector<std::string> creation;  // for the agent: the commands that create the volumes and the file system
  bool eligible = false;
  bool partner_current = false;
  bool partner_smaller = false;
};

struct CopyChange {
  const char* action;  // of the resource agent
  std::string loss;
  std::string done;
  std::vector<std::string> arguments{};
};
using PlannedChange = std::expected<CopyChange, std::string>;

// Who else uses the disk below the pool's DRBD device; empty if nothing does.
std::string disk_conflict(const agent::AgentConfig& config, const agent::PoolConfig& pool) {
  const agent::MemberDisks members = agent::ask_tools(agent::usages_in(config.pools)).members;
  for (const agent::Conflict& conflict : agent::find_conflicts(config.pair, config.pools, members)) {
    for (const agent::Conflict::User& user : {conflict.earlier, conflict.later}) {
      if (user.usage.kind == agent::Usage::Kind::replica && &config.pools[user.resource->pool] == &pool)
        return conflict.text;
    }
  }
  return {};
}

std::vector<std::string> creation_words(const NewStorage& storage) {
  std::vector<std::string> words = storage.closing;
  if (!words.empty()) words.emplace_back("--at-exit");
  for (const NewStorage::Command& command : storage.commands) {
    words.insert(words.end(), command.begin(), command.end());
    words.emplace_back("--now");
  }
  return words;
}

std::expected<CopyFacts, Failure> copy_facts(const Common& common, const std::string& name, bool erases) {
  const auto config = agent::load_agent_config(common.config);
  if (!config) return std::unexpected(Failure{Exit::configuration, config.error().lines().front()});
  const auto pool = std::ranges::find_if(config->pools, [&name](const auto& each) { return each.name.view() == name; });
  const auto drbd = pool == config->pools.end() ? std::nullopt : agent::drbd_of(*pool);
  if (!drbd) return std::unexpected(Failure{Exit::failed, name + " is not a pool on DRBD; see hapair pool list"});
  if (const std::string conflict = erases ? disk_conflict(*config, *pool) : ""; !conflict.empty())
    return std::unexpected(Failure{Exit::configuration, conflict});
  CopyFacts facts{*drbd, agent::parse_drbd_state(agent::read_proc_drbd(), drbd->minor), config->pair.partner.text(),
                  creation_words(new_storage(*pool, drbd->device(), agent::drbd_size_bytes(drbd->minor)))};
  if (!facts.state.other_version.empty())
    return std::unexpected(Failure{Exit::failed, agent::version_problem(facts.state)});
  if (!facts.state.exists)
    return std::unexpected(Failure{Exit::failed, drbd->device() + " does not exist; run: hapair prepare"});
  facts.eligible = agent::is_current(agent::copy_state_of(facts.state));
  facts.partner_current = facts.state.peer_disk == "UpToDate";
  const OptionalStatus status = optional_status(common);
  for (int i = 0; status && i < status->pools_size(); ++i) {
    if (status->pools(i).name() != name) continue;
    const control::v1::Replication& shown = status->pools(i).replication();
    facts.eligible = shown.eligible();
    facts.partner_smaller = shown.has_partner_size_bytes() && shown.partner_size_bytes() < shown.size_bytes();
    facts.partner_current |=
        shown.partner_copy() == agent::CopyState::current || shown.partner_copy() == agent::CopyState::sole;
  }
  return facts;
}

PlannedChange plan_create(const CopyFacts& facts, const DrbdOptions& /*options*/) {
  // A disk from elsewhere may have metadata that DRBD refuses to connect.
  const bool replaces = facts.partner_current && !facts.eligible && !(facts.state.linked && !facts.state.diskless());
  if (!facts.state.diskless() && !replaces) return std::unexpected("this node has a copy already");
  return CopyChange{
      "create",
      fmt::format("this writes new DRBD metadata to the end of {}. {}",
                  facts.drbd.disk.empty() ? "the resource's disk" : facts.drbd.disk,
                  facts.partner_current
                      ? "Its data will be overwritten by the copy on " + facts.partner
                      : "Its data will be overwritten, unless you then choose it with hapair drbd first. A disk that "
                        "has metadata already may hold the newest data, so it is only attached"),
      "The metadata is written. The copy is filled once a current one is connected.",
      {replaces ? "replace" : ""}};
}

PlannedChange plan_first(const CopyFacts& facts, const DrbdOptions& options) {
  if (facts.state.diskless()) return std::unexpected("this node has no copy; run: hapair drbd create " + options.pool);
  if (facts.state.has_data() || facts.partner_current) return std::unexpected("the pool has a copy with data already");
  if (facts.partner_smaller) {
    return std::unexpected(
        fmt::format("the disk on {0} is smaller, so it could not hold this copy; run this command on {0}, or "
                    "give it a larger disk",
                    facts.partner));
  }
  if (options.mkfs && facts.creation.empty())
    return std::unexpected("the pool has no volume or file system; leave out --mkfs");
  return CopyChange{"accept",
                    fmt::format("this makes this node's disk the pool's data, and erases the pool's disk on {}, which "
                                "must be at least as large",
                                facts.partner),
                    "This node's copy is current. Run hapair health to see whether it is being copied to the partner.",
                    options.mkfs ? facts.creation : std::vector<std::string>()};
}

PlannedChange plan_accept(const CopyFacts& facts, const DrbdOptions& /*options*/) {
  if (facts.partner_current) return std::unexpected(facts.partner + " has a current copy; repair the replication link");
  if (facts.eligible) return std::unexpected("this node's copy is current already");
  if (facts.state.diskless()) return std::unexpected("this node has no copy");
  return CopyChange{
      "accept",
      fmt::format("this loses every write that {0} has acknowledged since the copies were last in sync{1}. If {0} "
                  "returns with such writes, you must discard one of the copies",
                  facts.partner,
                  facts.state.has_data() ? "" : ". This copy is also half resynchronized, so its data may be corrupt"),
      "This node's copy counts as current. The pool starts once the partner agrees or is proven down."};
}

PlannedChange plan_discard(const CopyFacts& facts, const DrbdOptions& /*options*/) {
  if (facts.state.linked) return std::unexpected("the copies are connected, so there is no split brain");
  if (!facts.partner_current)
    return std::unexpected(facts.partner + " does not report a current copy; both hapaird must run");
  return CopyChange{
      "discard",
      fmt::format("this erases every write that only this node has, and copies the data from {}", facts.partner),
      "This node's copy is overwritten as soon as the link is up."};
}

using Planner = PlannedChange (*)(const CopyFacts&, const DrbdOptions&);

Exit change_copy(const Common& common, const DrbdOptions& options, Planner planner) {
  const auto facts = copy_facts(common, options.pool, planner == plan_create || planner == plan_first);
  if (!facts) return complain(common, facts.error());
  const PlannedChange change = planner(*facts, options);
  if (!change) return complain(common, {Exit::failed, change.error()});
  if (!options.certain) return complain(common, {Exit::usage, change->loss + ". To go on, repeat with --yes"});
  agent::ProcessSpec call = agent::drbd_call(facts->drbd, change->action);
  call.argv.insert(call.argv.end(), change->arguments.begin(), change->arguments.end());
  call.timeout = std::chrono::hours(1);
  const agent::ProcessResult result = agent::run_to_end(call);
  if (!result.succeeded())
    return complain(common, {Exit::failed, agent::printable_line(agent::objection_of(result, "the DRBD agent"))});
  print(change->done + "\n");
  return Exit::ok;
}

}  // namespace

void add_drbd(CommandLine& line) {
  arguments::Command group = line.add_group(
      "drbd", {.what = "create, accept or discard this node's copy of a pool", .example = "hapair drbd create files"});
  const auto options = std::make_shared<DrbdOptions>();
  const auto add = [&](const char* name, const char* what, const char* example, Planner planner) {
    arguments::Command command = line.add(
        name,
        {.what = what,
         .example = example,
         .endings = {{0, "success"},
                     {1, "refused or failed"},
                     {2, "usage error, or --yes is missing"},
                     {78, "configuration error"}},
         .json = false},
        [&line, options, planner] { return change_copy(line.common(), *options, planner); }, group);
    command.add_option("pool", options->pool, "the pool's name").type_name("POOL").required();
    command.add_flag("--yes", options->certain, "confirm; without it, only what would be lost is printed");
    return command;
  };
  add("create", "write DRBD metadata to this node's disk", "hapair drbd create files --yes", plan_create);
  add("first", "choose this node's disk as the first copy of a new pool", "hapair drbd first files --mkfs --yes",
      plan_first)
      .add_flag("--mkfs", options->mkfs, "also create the pool's volumes and file system, if the disk is blank");
  add("accept", "serve this node's copy although it may be stale", "hapair drbd accept files --yes", plan_accept);
  add("discard", "end a split brain by giving up this node's changes", "hapair drbd discard files --yes", plan_discard);
}

}  // namespace hapair::cli
