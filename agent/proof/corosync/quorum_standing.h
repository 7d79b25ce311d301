// Decides from Corosync's configuration and votes whether its quorum can support leases. Pure. See corosync.conf(5),
// votequorum(5), corosync-qdevice(8) and cmap_keys(8).
//
// agent/core/arbiter/quorum_lease.h needs all of these:
//   1. Two rings without a common member never both have quorum. So two_node is refused, and a check counts only while
//      quorum needs more than half of the configured votes. A manual expected_votes, last_man_standing and
//      allow_downscale can lower it. auto_tie_breaker is safe only with wait_for_all.
//   2. A node counts the quorum device's vote for a bounded time after the device has moved it. That holds for model
//      net with algorithm ffsplit: a node that loses corosync-qnetd stops voting, and one that loses the vote is
//      notified first. With lms and wait_for_all it may vote forever. corosync-qdevice sends a heartbeat every 0.8 x
//      quorum.device.timeout and gives up at the next one without an answer; votequorum then drops the vote after
//      quorum.device.timeout. The bound is (2 x 0.8 + 1) x that timeout.
//   3. Either node can have quorum without the other. Otherwise the survivor's own leases would expire when its partner
//      dies.
//   4. A lease outlasts the forming of a new ring: token plus consensus, plus 1.5 x 0.8 x the device's timeout, after
//      which corosync-qnetd gives up on a dead node. Up to a quarter of the lease may already have passed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "ccm/base/time.h"

namespace hapair::agent {

struct QuorumNode {
  std::uint32_t id = 0;  // nodelist.node.X.nodeid; 0 if it is missing or not a number
  std::string name;      // nodelist.node.X.name; empty: it has none
  std::uint32_t votes = 1;
};
struct QuorumDevice {
  std::string model;
  std::string algorithm;  // for model net; the default is ffsplit
  std::string host;       // corosync-qnetd's host; nodes that name different hosts could each get a vote
  std::uint32_t votes = 0;
  Duration timeout = std::chrono::seconds(10);
};
struct QuorumConfiguration {
  std::string cluster;
  std::vector<QuorumNode> nodes;
  std::optional<QuorumDevice> device;
  Duration token{};
  Duration consensus{};
};

// From votequorum_getinfo(3) for this node.
struct QuorumVotes {
  bool quorate = false;
  bool two_node = false;
  bool auto_tie_breaker = false;
  bool wait_for_all = false;
  std::uint32_t quorum = 0;  // the votes needed
  std::uint32_t total = 0;   // the votes present
  std::uint32_t device_votes = 0;
  bool device_votes_now = false;  // the quorum device is alive and votes for this node
};

struct QuorumSides {
  std::string self;  // the node's name, the same in hapair's configuration and in the nodelist
  std::string partner;
  Duration lease{};
};

// Empty if no node has that name, or it has no ID.
std::optional<std::uint32_t> node_id_of(const QuorumConfiguration& configuration, const std::string& name);
// Why this quorum cannot support leases, with the remedy. Empty if it can.
std::string no_leases_on(const QuorumConfiguration& configuration, const QuorumVotes& votes, const QuorumSides& sides);
// All configured votes, including the device's.
std::uint32_t configured_votes(const QuorumConfiguration& configuration, const QuorumVotes& votes);
// How long a node may still count the quorum device's vote after the vote has moved (QuorumCheck::slack).
Duration vote_slack(const QuorumConfiguration& configuration, const QuorumVotes& votes);
// A lease must be longer than this.
Duration shortest_lease(const QuorumConfiguration& configuration);
// The input of quorum_digest(). It is equal on nodes with the same voting configuration.
std::string what_decides(const QuorumConfiguration& configuration, const QuorumSides& sides);
// A problem that leaves leases enabled but would make them fail in a takeover; empty if there is none.
std::string quorum_trouble(const QuorumConfiguration& configuration, const QuorumVotes& votes);
// "quorate, 2 of 3 votes, with the quorum device's"
std::string votes_text(const QuorumConfiguration& configuration, const QuorumVotes& votes);

}  // namespace hapair::agent
