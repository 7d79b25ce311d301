// hapaird's control socket, run_dir/hapair.sock. See proto/control.proto for the protocol and control_rights.h for the
// permissions. It never blocks, and it limits the number of clients, their input and their backlog.
//
// A second socket, run_dir/alerts.sock, serves Pacemaker's alert agents, which run as hacluster without supplementary
// groups. Members of haclient may send one alert per connection, and nothing else. It has its own client limit and idle
// priority, so a flood of alerts cannot lock out an operator or delay the loop.
#pragma once

#include <sys/types.h>
#include <systemd/sd-event.h>

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/base/events/record_log.h"
#include "agent/base/os/event_source.h"
#include "agent/core/engine.h"
#include "agent/daemon/control/control_connection.h"
#include "agent/health/alerts/cluster_alert.h"
#include "ccm/base/fd.h"
#include "proto/control.pb.h"

namespace hapair::agent {

// For each of root, the other operators, and the readers.
inline constexpr std::size_t kMaxControlClients = 32;
inline constexpr std::size_t kMaxAlertClients = 8;

struct DrillNote {
  std::string by;
  std::string drill;
  std::string fault;
  std::string text;
};

// Handles the requests. It is called from the loop, and must not block.
class ControlHandler {
 public:
  virtual control::v1::StatusReply status() = 0;
  virtual void add_clients(control::v1::StatusReply& /*status*/) {}
  virtual control::v1::FleetReply fleet() = 0;
  virtual control::v1::RailsReply rails() { return {}; }
  virtual control::v1::HistoryReply history(const control::v1::HistoryRequest& /*request*/) { return {}; }
  virtual CommandReply command(const OperatorCommand& command) = 0;
  // Resets the partner for the cluster. status() shows the progress.
  virtual CommandReply fence_partner(const std::string& by, std::chrono::seconds limit) = 0;
  // Logs a Pacemaker alert. It must not affect any decision.
  virtual CommandReply cluster_alert(const ClusterAlert& alert) = 0;
  virtual CommandReply reload(const std::string& by) = 0;
  virtual CommandReply plan_reload() { return {}; }
  // Relays a request to the partner. The permission check has already passed. Never blocks.
  virtual control::v1::PartnerReply ask_partner(const control::v1::PartnerRequest& /*request*/) { return {}; }
  // Announces a drill's power-off, so that its duration is measured.
  virtual void expect_power_off() {}
  // Starts the fence device's status queries; status() has the results.
  virtual CommandReply test_fence(const std::string& /*device*/) { return {}; }
  virtual CommandReply record_fence_test(const control::v1::FenceTestRequest& /*result*/, const std::string& /*by*/) {
    return {};
  }
  // Without a time, the watchdog counts as untested again.
  virtual CommandReply record_watchdog_test(std::optional<Duration> /*reset*/, const std::string& /*by*/) { return {}; }
  // Logs a drill's progress. It must not affect any decision.
  virtual CommandReply drill(const DrillNote& note) = 0;

 protected:
  ~ControlHandler() = default;
};

struct ControlOptions {
  std::string socket_path;
  std::string group = "hapair";            // its members may give commands; if it does not exist, only root may
  std::string view_group = "hapair-view";  // its members may read
  std::string alert_socket_path{};         // empty: none
  std::string alert_group = "haclient";    // its members may send alerts
  NodeName node;
  std::vector<PoolName> pools;  // in the order of PoolIndex
};

class ControlServer {
 public:
  // Replaces a stale socket; the caller holds the node's lock (lock_state_dir). `loop`, `clock`, `handler` and `log`
  // must outlive the server.
  static std::expected<std::unique_ptr<ControlServer>, std::string> open(sd_event* loop, const Clock& clock,
                                                                         ControlOptions options,
                                                                         ControlHandler& handler, const RecordLog& log);
  ControlServer(const ControlServer&) = delete;
  ControlServer& operator=(const ControlServer&) = delete;
  ~ControlServer();  // removes the socket

  // Sends the event to following clients.
  void publish(const LoggedRecord& record);
  // Answers a request that the partner's hapaird has authorized and relayed.
  control::v1::Reply answer_partner(const control::v1::Request& request);
  [[nodiscard]] control::v1::ControlCounters counters() const;
  // Why the view group has no access; empty if it has, or does not exist.
  [[nodiscard]] const std::string& problem() const { return problem_; }

 private:
  ControlServer(sd_event* loop, const Clock& clock, ControlOptions options, ControlHandler& handler,
                const RecordLog& log);
  std::expected<Fd, std::string> listen(const std::string& path, std::optional<gid_t> group);
  bool make_room_for(const ControlPeer& peer);
  static int on_connect(sd_event_source* source, int fd, std::uint32_t events, void* context);
  void accept_one(int listening);
  void turn_away(const Fd& fd, bool alerts_only);
  bool handle(ControlConnection& connection, const std::string& bytes);
  bool may_act(const ControlConnection& connection, control::v1::Reply& reply);
  void take_alert(const control::v1::ClusterAlertRequest& request, control::v1::Reply& reply);
  void inhibit(ControlConnection& connection, const control::v1::InhibitRequest& request, control::v1::Reply& reply);
  void act(ControlConnection& connection, OperatorCommand command,
           const google::protobuf::RepeatedPtrField<std::string>& pools, control::v1::Reply& reply);
  void run(OperatorCommand command, const google::protobuf::RepeatedPtrField<std::string>& pools,
           control::v1::Reply& reply);
  void operate(const control::v1::Request& request, const std::string& by, control::v1::Reply& reply);
  void pass_on(const ControlConnection& connection, control::v1::PartnerRequest request, control::v1::Reply& reply);
  void follow(ControlConnection& connection, const control::v1::FollowRequest& request, control::v1::Reply& reply);
  void ended(int fd, ControlConnection::Disposition fate);

  sd_event* loop_;
  const Clock* clock_;
  ControlOptions options_;
  ControlHandler* handler_;
  const RecordLog* log_;
  std::optional<gid_t> group_;
  std::string problem_;
  Fd socket_;
  EventSource source_;
  Fd alert_socket_;
  EventSource alert_source_;
  std::map<int, std::unique_ptr<ControlConnection>> connections_;
  std::map<std::uint64_t, Instant> reader_tickets_;  // their requests to the partner, and when each has expired
  control::v1::ControlCounters counters_;
};

control::v1::RecordEntry entry_of(const LoggedRecord& record);
bool matches(const control::v1::RecordsRequest& filter, const LoggedRecord& record);
control::v1::RecordsReply records_matching(control::v1::RecordsRequest filter, const RecordLog& log,
                                           const NodeName& node);

}  // namespace hapair::agent
