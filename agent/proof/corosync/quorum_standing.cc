#include "agent/proof/corosync/quorum_standing.h"

#include <fmt/core.h>

#include <algorithm>

namespace hapair::agent {
namespace {

// The interval of corosync-qdevice's heartbeats, from which corosync-qnetd also derives its timeout.
Duration device_heartbeat(const QuorumDevice& device) {
  return std::max<Duration>(device.timeout * 4 / 5, std::chrono::seconds(1));
}
Duration device_gives_up(const QuorumDevice& device) { return device_heartbeat(device) * 3 / 2; }

// Allows for the messages of an election, and for a loaded machine.
constexpr Duration kFormingMargin = std::chrono::seconds(1);

std::uint32_t votes_of(const QuorumConfiguration& configuration, const std::string& name) {
  const auto node = std::ranges::find(configuration.nodes, name, &QuorumNode::name);
  return node == configuration.nodes.end() ? 0 : node->votes;
}

std::string missing_name(const std::string& name) {
  return fmt::format(
      "Corosync's nodelist has no node named {0}; add \"name: {0}\" to its section in corosync.conf on every node, "
      "then run corosync-cfgtool -R",
      name);
}

std::string missing_number(const std::string& name) {
  return fmt::format(
      "{0} has no numeric nodeid in Corosync's nodelist, so its membership cannot be checked; add a unique \"nodeid: "
      "N\" in corosync.conf on every node, then restart Corosync",
      name);
}

std::string device_refused(const QuorumDevice& device) {
  if (device.model == "net" && device.algorithm == "ffsplit") return {};
  return fmt::format(
      "the quorum device uses model {}{}, so an isolated node may keep its vote and both nodes could have quorum; use "
      "model net with algorithm ffsplit (corosync-qdevice(8))",
      device.model.empty() ? "(none)" : device.model,
      device.model == "net" ? " with algorithm " + device.algorithm : std::string());
}

}  // namespace

std::uint32_t configured_votes(const QuorumConfiguration& configuration, const QuorumVotes& votes) {
  std::uint32_t all = std::max(votes.device_votes, configuration.device ? configuration.device->votes : 0);
  for (const QuorumNode& node : configuration.nodes) all += node.votes;
  return all;
}

std::optional<std::uint32_t> node_id_of(const QuorumConfiguration& configuration, const std::string& name) {
  const auto node = std::ranges::find(configuration.nodes, name, &QuorumNode::name);
  if (node == configuration.nodes.end() || node->id == 0) return std::nullopt;
  return node->id;
}

std::string no_leases_on(const QuorumConfiguration& configuration, const QuorumVotes& votes, const QuorumSides& sides) {
  for (const std::string& name : {sides.self, sides.partner}) {
    if (node_id_of(configuration, name)) continue;
    const bool has_name = std::ranges::count(configuration.nodes, name, &QuorumNode::name) > 0;
    return has_name ? missing_number(name) : missing_name(name);
  }
  if (votes.two_node) {
    return "Corosync uses two_node, so both nodes keep quorum in a split; remove two_node from corosync.conf and add a "
           "quorum device (corosync-qdevice(8)) or a third node";
  }
  if (configuration.device) {
    if (std::string refused = device_refused(*configuration.device); !refused.empty()) return refused;
  }
  if (votes.auto_tie_breaker && !votes.wait_for_all) {
    return "Corosync uses auto_tie_breaker without wait_for_all, so a node that starts alone may have quorum; set "
           "wait_for_all in corosync.conf";
  }
  const std::uint32_t all = configured_votes(configuration, votes);
  if (2 * votes.quorum <= all) {
    return fmt::format(
        "Corosync needs only {} of {} votes, so two partitions could have quorum at once; restore expected_votes, and "
        "turn off last_man_standing and allow_downscale (see corosync-quorumtool -s)",
        votes.quorum, all);
  }
  for (const std::string& name : {sides.self, sides.partner}) {
    const std::uint32_t rest = all - votes_of(configuration, name);
    if (rest >= votes.quorum) continue;
    return fmt::format(
        "without {} only {} of {} votes remain and {} are needed, so its failure would cost quorum; add a quorum "
        "device (corosync-qdevice(8)) or a third node",
        name, rest, all, votes.quorum);
  }
  if (const Duration shortest = shortest_lease(configuration); sides.lease < shortest) {
    return fmt::format(
        "lease.duration_ms ({:.0f}) is shorter than the time Corosync may need to regain quorum after a node fails "
        "({:.0f}: token {:.0f}, consensus {:.0f}{}), so the survivor's pools would stop too; lengthen the lease or "
        "shorten those timeouts",
        ms_of(sides.lease), ms_of(shortest), ms_of(configuration.token), ms_of(configuration.consensus),
        configuration.device ? fmt::format(", quorum.device.timeout {:.0f}", ms_of(configuration.device->timeout))
                             : std::string());
  }
  return {};
}

Duration vote_slack(const QuorumConfiguration& configuration, const QuorumVotes& votes) {
  if (!configuration.device && votes.device_votes == 0) return {};
  const QuorumDevice device = configuration.device.value_or(QuorumDevice{});
  return 2 * device_heartbeat(device) + device.timeout;
}

Duration shortest_lease(const QuorumConfiguration& configuration) {
  Duration outage = configuration.token + configuration.consensus;
  if (configuration.device) outage = std::max(outage, device_gives_up(*configuration.device));
  // Up to a quarter of the lease, or one second, may have passed when the ring breaks (QuorumSource::interval).
  return outage + kFormingMargin + std::min<Duration>(outage / 3, std::chrono::seconds(1));
}

std::string what_decides(const QuorumConfiguration& configuration, const QuorumSides& sides) {
  const auto [low, high] = std::minmax(sides.self, sides.partner);
  std::string text = fmt::format("{}\n{}\n{}\n", configuration.cluster, low, high);
  std::vector<QuorumNode> nodes = configuration.nodes;
  std::ranges::sort(nodes, {}, &QuorumNode::id);
  for (const QuorumNode& node : nodes) text += fmt::format("{} {} {}\n", node.id, node.votes, node.name);
  if (configuration.device) {
    const QuorumDevice& device = *configuration.device;
    text += fmt::format("{} {} {} {} {}\n", device.model, device.algorithm, device.host, device.votes,
                        device.timeout.count());
  }
  return text;
}

std::string quorum_trouble(const QuorumConfiguration& configuration, const QuorumVotes& votes) {
  if (configuration.device && votes.device_votes == 0) {
    return "a quorum device is configured, but corosync-qdevice is not running here, so a node failure would cost "
           "quorum and stop the survivor's pools; start it (systemctl status corosync-qdevice)";
  }
  if (votes.device_votes > 0 && !votes.device_votes_now) {
    return "the quorum device is not voting for this node, so a node failure would cost quorum and stop the survivor's "
           "pools; run corosync-qdevice-tool -s and check corosync-qnetd";
  }
  return {};
}

std::string votes_text(const QuorumConfiguration& configuration, const QuorumVotes& votes) {
  return fmt::format("{}, {} of {} votes, {} needed{}", votes.quorate ? "quorate" : "no quorum", votes.total,
                     configured_votes(configuration, votes), votes.quorum,
                     votes.device_votes == 0  ? ""
                     : votes.device_votes_now ? ", including the quorum device"
                                              : ", without the quorum device");
}

}  // namespace hapair::agent
