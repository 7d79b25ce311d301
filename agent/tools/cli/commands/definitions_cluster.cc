#include <memory>

#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/cli/pacemaker/cluster_commands.h"

namespace hapair::cli {
namespace {

constexpr int kLongestWaitS = 31'536'000;  // a year

// CLI11 is too lenient: it reads -3 as nearly 2^64, and 010 as eight.
std::string no_plain_number(const std::string& given) {
  const bool digits = !given.empty() && given.find_first_not_of("0123456789") == std::string::npos;
  if (digits && (given.size() == 1 || given.front() != '0')) return {};
  return "found \"" + given + "\"; allowed: a number of 0 or more, in digits";
}

arguments::Option add_timeout(arguments::Command command, ClusterOptions& options, int least, int most) {
  return command.add_option("--timeout-s", options.timeout_s, "how long to wait")
      .type_name("SECONDS")
      .check(no_plain_number)
      .range(least, most)
      .show_default();
}

// For the fence agent.
void add_fencing(CommandLine& line, arguments::Command cluster, const std::shared_ptr<ClusterOptions>& options) {
  const auto node = std::make_shared<std::string>();
  arguments::Command fence = line.add(
      "fence",
      {.what = "reset the partner and wait for its new boot ID",
       .example = "hapair cluster fence --node beta --timeout-s 60"},
      [&line, options, node] { return fence_partner(line.common(), *node, options->timeout_s); }, cluster);
  fence.add_option("--node", *node, "the node to reset; it must be the partner").type_name("PARTNER").required();
  add_timeout(fence, *options, 1, 3600);
  line.add(
          "power",
          {.what = "report whether the partner is running, as a fence agent's status action does",
           .example = "hapair cluster power --node beta",
           .endings = {{0, "the partner is running"}, {1, "its state is unknown"}, {2, "usage error"}}},
          [&line, node] { return partner_power(line.common(), *node); }, cluster)
      .add_option("--node", *node, "the node to query (default: the partner)")
      .type_name("PARTNER");
  line.add(
      "fence-list",
      {.what = "print the name of the node that this node can fence", .example = "hapair cluster fence-list"},
      [&line] { return list_partner(line.common()); }, cluster);
  line.add(
      "fence-monitor",
      {.what = "check that a reset order could reach the partner", .example = "hapair cluster fence-monitor"},
      [&line] { return fence_monitor(line.common()); }, cluster);
}

// For the resource agent.
void add_pools(CommandLine& line, arguments::Command cluster, const std::shared_ptr<ClusterOptions>& options) {
  const auto of_pool = [&options](arguments::Command command) {
    command.add_option("pool", options->pool, "the pool's name").type_name("POOL").required();
    return command;
  };
  const auto above = [&options](arguments::Command command) {
    command.add_option("--above", options->above, "the pool's highest epoch stored in the cluster")
        .type_name("EPOCH")
        .check(no_plain_number);
  };
  arguments::Command promoted = of_pool(line.add(
      "promote",
      {.what = "start a pool here on the cluster's request", .example = "hapair cluster promote pool-a --above 7"},
      [&line, options] { return promote(line.common(), *options); }, cluster));
  add_timeout(promoted, *options, 0, kLongestWaitS);
  above(promoted);
  above(of_pool(line.add(
      "epoch",
      {.what = "print the epoch that the cluster must store before it promotes a pool here",
       .example = "hapair cluster epoch pool-a"},
      [&line, options] { return epoch_to_keep(line.common(), *options); }, cluster)));
  add_timeout(
      of_pool(line.add(
          "demote",
          {.what = "stop and release a pool on the cluster's request", .example = "hapair cluster demote pool-a"},
          [&line, options] { return demote(line.common(), *options); }, cluster)),
      *options, 0, kLongestWaitS);
  arguments::Command monitor = of_pool(line.add(
      "monitor",
      {.what = "report a pool's state as an OCF monitor exit status",
       .example = "hapair cluster monitor pool-a",
       .endings = {{0, "not promoted (190 if also degraded)"},
                   {1, "hapaird is not running, but the pool may be"},
                   {2, "this node's configuration has no such pool"},
                   {5, "hapaird is not configured for Pacemaker, or has a different version"},
                   {7, "neither the pool nor hapaird is running"},
                   {8, "promoted (191 if also degraded)"},
                   {9, "promoted and failed"}}},
      [&line, options] { return cluster_monitor(line.common(), *options); }, cluster));
  add_timeout(monitor, *options, 0, kLongestWaitS);
  monitor.add_flag("--started", options->started,
                   "the resource was started here: wait a few seconds for hapaird if it is not running");
  monitor
      .add_option("--node", options->node, "this node's name in the cluster; exit 2 if hapair's configuration differs")
      .type_name("NODE");
}

}  // namespace

void add_cluster(CommandLine& line) {
  const auto options = std::make_shared<ClusterOptions>(ClusterOptions{.pool = {}, .timeout_s = 60, .node = {}});
  arguments::Command cluster =
      line.add_group("cluster", {.what = "commands for Pacemaker's resource, fence and alert agents",
                                 .example = "hapair cluster monitor pool-a"});
  add_fencing(line, cluster, options);
  line.add(
      "alert",
      {.what = "log a Pacemaker alert from the CRM_alert_* environment variables",
       .example = "CRM_alert_kind=node CRM_alert_node=beta CRM_alert_desc=lost hapair cluster alert",
       .endings = {{0, "logged"}, {1, "refused"}, {2, "not an alert"}, {3, "hapaird is not running on this node"}}},
      [&line] { return forward_alert(line.common()); }, cluster);
  add_pools(line, cluster, options);
}

}  // namespace hapair::cli
