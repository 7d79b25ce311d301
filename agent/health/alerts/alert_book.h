// Decides which of Pacemaker's alerts are logged, and with what text. Pure.
//
// Pacemaker sends node and fence alerts to the agents on every node, and resource alerts to those on the acting node.
// Duplicates occur, because an agent is called once per recipient and two daemons may report one fence. They are
// recognized by time and text, a fence's reference or a node's state. Duplicates, alerts about other nodes or
// resources, and routine alerts (expected monitor results, cancellations and attributes) are only counted. See
// cluster_alerts in `hapair status --json`.
//
// The rate is limited to a burst of kAlertBurst and then one per kAlertEvery, at most about 1 MB of log a day.
// RecordLog keeps at most kAlertsInMemory. The next logged alert says how many were dropped.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/model/model.h"
#include "agent/health/alerts/cluster_alert.h"
#include "ccm/base/time.h"

namespace hapair::agent {

inline constexpr unsigned kAlertBurst = 64;
inline constexpr Duration kAlertEvery = std::chrono::seconds(30);

// The nodes and pools whose alerts are logged, with their names in the cluster.
struct AlertScope {
  struct Node {
    NodeName name;
    std::string in_cluster;
  };
  struct Pool {
    PoolName name;
    std::string resource;  // its storage-pair resource, without an instance's ":N"
  };
  Node self;
  Node partner;
  std::vector<Pool> pools;
};

class AlertBook {
 public:
  struct Answer {
    std::vector<Record> records;  // without a decision number; empty: it is not logged
    std::string output_text;      // the reply to the sender: logged, or why not
  };
  struct Counts {
    std::uint64_t recorded = 0;
    std::uint64_t repeated = 0;
    std::uint64_t routine = 0;
    std::uint64_t foreign = 0;   // not about this pair
    std::uint64_t left_out = 0;  // dropped by the rate limit
  };

  explicit AlertBook(AlertScope scope);
  // `wall_us` is the wall clock at `now`. It converts Pacemaker's timestamp.
  Answer take(Instant now, std::int64_t wall_us, const ClusterAlert& alert);
  [[nodiscard]] const Counts& counts() const { return counts_; }

 private:
  [[nodiscard]] const AlertScope::Node* node_named(const std::string& name) const;
  [[nodiscard]] const AlertScope::Pool* pool_of(const std::string& resource) const;
  bool is_repeated(Instant when, const ClusterAlert& alert);
  bool may_record(Instant now);
  [[nodiscard]] Record record_of(Instant when, const ClusterAlert& alert, const AlertScope::Node& node) const;

  AlertScope scope_;
  Counts counts_;
  std::deque<std::string> seen_;  // the identities of recent alerts
  struct NodeState {
    std::string state;
    Instant when;
  };
  std::map<std::string, NodeState> node_states_;
  unsigned left_ = kAlertBurst;  // the remaining burst
  std::optional<Instant> refilled_;
  std::uint64_t unreported_ = 0;  // dropped since the last logged alert
};

}  // namespace hapair::agent
