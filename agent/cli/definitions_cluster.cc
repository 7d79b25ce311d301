#include <memory>

#include "agent/cli/cluster_commands.h"
#include "agent/cli/definitions.h"

namespace hapair::cli {
namespace {

constexpr int kLongestWaitS = 31'536'000;  // a year

// What CLI11 reads of a number is more: -3 as one near 2^64, 010 as eight.
std::string no_plain_number(const std::string& given) {
  const bool digits = !given.empty() && given.find_first_not_of("0123456789") == std::string::npos;
  if (digits && (given.size() == 1 || given.front() != '0')) return {};
  return "found \"" + given + "\"; allowed: a number of 0 or more, in digits";
}

arguments::Option add_timeout(arguments::Command command, ClusterOptions& options, int least, int most) {
  return command.add_option("--timeout-s", options.timeout_s, "how long it is waited for")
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
      {.what = "have the partner's node reset, and wait for its next life",
       .example = "hapair cluster fence --node beta --timeout-s 60"},
      [&line, options, node] { return fence_partner(line.common(), *node, options->timeout_s); }, cluster);
  fence.add_option("--node", *node, "which: the partner is the only one that can be").type_name("PARTNER").required();
  add_timeout(fence, *options, 1, 3600);
  line.add(
          "power",
          {.what = "exit status of a fence agent's status: 0 the partner runs, 1 not known",
           .example = "hapair cluster power --node beta",
           .endings = {{0, "the partner runs"}, {1, "that cannot be told"}, {2, "wrong usage"}}},
          [&line, node] { return partner_power(line.common(), *node); }, cluster)
      .add_option("--node", *node, "which (default: the partner)")
      .type_name("PARTNER");
  line.add(
      "fence-list", {.what = "the node that can be fenced from here", .example = "hapair cluster fence-list"},
      [&line] { return list_partner(line.common()); }, cluster);
  line.add(
      "fence-monitor", {.what = "whether the partner could be told now", .example = "hapair cluster fence-monitor"},
      [&line] { return fence_monitor(line.common()); }, cluster);
}

// For the resource agent.
void add_pools(CommandLine& line, arguments::Command cluster, const std::shared_ptr<ClusterOptions>& options) {
  const auto of_pool = [&options](arguments::Command command) {
    command.add_option("pool", options->pool, "which").type_name("POOL").required();
    return command;
  };
  const auto above = [&options](arguments::Command command) {
    command.add_option("--above", options->above, "the highest epoch that the cluster keeps of it")
        .type_name("EPOCH")
        .check(no_plain_number);
  };
  arguments::Command promoted = of_pool(line.add(
      "promote", {.what = "serve it here, as the cluster wants", .example = "hapair cluster promote pool-a --above 7"},
      [&line, options] { return promote(line.common(), *options); }, cluster));
  add_timeout(promoted, *options, 0, kLongestWaitS);
  above(promoted);
  above(of_pool(line.add(
      "epoch",
      {.what = "prints which epoch the cluster is to keep before it promotes it here",
       .example = "hapair cluster epoch pool-a"},
      [&line, options] { return epoch_to_keep(line.common(), *options); }, cluster)));
  add_timeout(
      of_pool(line.add(
          "demote",
          {.what = "stop it here, for the cluster to have it elsewhere", .example = "hapair cluster demote pool-a"},
          [&line, options] { return demote(line.common(), *options); }, cluster)),
      *options, 0, kLongestWaitS);
  arguments::Command monitor = of_pool(line.add(
      "monitor",
      {.what = "exit status of an OCF agent's monitor: 8 promoted, 0 not promoted, ...",
       .example = "hapair cluster monitor pool-a",
       .endings = {{0, "not promoted (190: and degraded)"},
                   {1, "hapaird does not run, and the pool may"},
                   {2, "this node's configuration has no such pool"},
                   {5, "this node's agent is not for a cluster, or of another release"},
                   {7, "nothing of it runs, and no agent that could start it"},
                   {8, "promoted (191: and degraded)"},
                   {9, "promoted and failed"}}},
      [&line, options] { return cluster_monitor(line.common(), *options); }, cluster));
  add_timeout(monitor, *options, 0, kLongestWaitS);
  monitor.add_flag("--started", options->started,
                   "it was started here: a hapaird that does not run is waited for, some seconds");
  monitor.add_option("--node", options->node, "what the cluster calls this node: 2 where hapair calls it otherwise")
      .type_name("NODE");
}

}  // namespace

void add_cluster(CommandLine& line) {
  const auto options = std::make_shared<ClusterOptions>(ClusterOptions{.pool = {}, .timeout_s = 60, .node = {}});
  arguments::Command cluster = line.add_group(
      "cluster", {.what = "for Pacemaker's resource, fence and alert agents, where the arbiter is pacemaker",
                  .example = "hapair cluster monitor pool-a"});
  add_fencing(line, cluster, options);
  line.add(
      "alert",
      {.what = "record what Pacemaker tells its alert agents, in CRM_alert_* of the environment",
       .example = "CRM_alert_kind=node CRM_alert_node=beta CRM_alert_desc=lost hapair cluster alert",
       .endings = {{0, "recorded"}, {1, "refused"}, {2, "that is no alert"}, {3, "hapaird does not run on this node"}}},
      [&line] { return tell_alert(line.common()); }, cluster);
  add_pools(line, cluster, options);
}

}  // namespace hapair::cli
