#include "agent/tools/cli/commands/definitions.h"

#include <fmt/core.h>
#include <memory>
#include "agent/tools/cli/apply/node_files.h"
#include "agent/tools/cli/commands/goals.h"
#include "agent/tools/render/answer.h"
#include "agent/tools/render/summary_text.h"
#include "agent/types/iscsi/lio_wwid.h"
#include "agent/types/resource_type.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

std::expected<control::v1::StatusReply, Failure> summarized_status(const Common& common, bool clients) {
  control::v1::Request request;
  request.mutable_status()->set_clients(clients);
  auto reply = ask(common, request);
  if (!reply) return std::unexpected(reply.error());
  if (reply->status().health().nodes().empty())
    return std::unexpected(Failure{Exit::failed, "this hapaird is too old for this command; run: hapair restart"});
  return std::move(*reply->mutable_status());
}

Exit list_pools(const Common& common) {
  const auto status = summarized_status(common, false);
  if (!status) return complain(common, status.error());
  control::v1::PoolList list;
  *list.mutable_pools() = status->health().pools();
  common.json ? print_json(json_of(list)) : print(pool_table(list.pools(), style_of_terminal(), true));
  return Exit::ok;
}

// Shows the resources of the node that runs the pool, if that answers.
void add_resources(const Common& common, const control::v1::StatusReply& own, control::v1::PoolDetails& details) {
  control::v1::Request request;
  request.mutable_status();
  control::v1::Reply theirs;
  if (details.pool().node() == own.partner() && pool_named(own, details.pool().name())->has_partner_state())
    theirs = ask_partner_daemon(common, request).value_or(control::v1::Reply());
  const control::v1::StatusReply& status =
      pool_named(theirs.status(), details.pool().name()) != nullptr ? theirs.status() : own;
  details.set_resources_on(status.node());
  *details.mutable_resources() = pool_named(status, details.pool().name())->resources();
}

// An account that cannot read the configuration sees only the serial numbers.
void add_wwids(const Common& common, control::v1::PoolSummary& summary) {
  const auto config = summary.service() == "iscsi" ? active_config(common, "hapaird") : std::nullopt;
  for (const agent::PoolConfig& pool : config ? config->pools : agent::PoolList()) {
    for (const agent::ResourceConfig& resource : pool.resources) {
      for (const agent::OfferedDisk& disk : agent::type_of(resource).offered_disks(resource)) {
        if (pool.name.view() == summary.name() && !disk.removed)
          summary.add_exports(fmt::format("LUN {} has the WWID {}", disk.number, block::lio_wwid(disk.identity)));
      }
    }
  }
}

Exit show_pool(const Common& common, const std::string& name) {
  const auto status = summarized_status(common, true);
  if (!status) return complain(common, status.error());
  const control::v1::Health& health = status->health();
  control::v1::PoolDetails details;
  std::string known;
  for (const auto& pool : health.pools()) {
    append_item(known, pool.name());
    if (pool.name() == name) *details.mutable_pool() = pool;
  }
  if (!details.has_pool())
    return complain(common, {Exit::failed, "unknown pool " + name + "; this pair's pools are: " + known});
  for (const auto& hold : health.holds()) {
    if (hold.subject() == name) *details.add_holds() = hold;
  }
  for (const auto& finding : health.findings()) {
    if (finding.pool() == name) *details.add_findings() = finding;
  }
  add_resources(common, *status, details);
  if (!common.json) add_wwids(common, *details.mutable_pool());
  common.json ? print_json(json_of(details)) : print(pool_details_text(details, style_of_terminal()));
  return Exit::ok;
}

}  // namespace

void add_pool_views(CommandLine& line, arguments::Command group) {
  line.add(
      "list", {.what = "show each pool's node, state, address, clients and free space", .example = "hapair pool list"},
      [&line] { return list_pools(line.common()); }, group);
  const auto name = std::make_shared<std::string>();
  line.add(
          "status",
          {.what = "show a pool's resources, exports, clients, holds and problems",
           .example = "hapair pool status pool-a"},
          [&line, name] { return show_pool(line.common(), *name); }, group)
      .add_option("pool", *name, "the pool's name")
      .type_name("POOL")
      .required();
}

}  // namespace hapair::cli
