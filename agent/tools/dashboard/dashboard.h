// The routes of one node's dashboard. It talks to hapaird only through the control socket, so hapaird never parses HTTP
// input.
#pragma once

#include <expected>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "agent/config/dashboard_config.h"
#include "agent/tools/dashboard/admission.h"
#include "agent/tools/dashboard/drill_list.h"
#include "agent/tools/dashboard/fleet_pages.h"
#include "agent/tools/dashboard/history_views.h"
#include "agent/tools/dashboard/node_daemon.h"
#include "agent/tools/dashboard/web_server.h"

namespace hapair::dashboard {

class Dashboard {
 public:
  // `socket` is the path of hapaird's control socket.
  static std::expected<std::unique_ptr<Dashboard>, std::string> open(agent::DashboardConfig config,
                                                                     const std::string& socket, WebLimits limits = {});
  Dashboard(const Dashboard&) = delete;
  Dashboard& operator=(const Dashboard&) = delete;
  ~Dashboard() = default;

  [[nodiscard]] std::string url() const;
  [[nodiscard]] int port() const { return server_->port(); }

 private:
  Dashboard(agent::DashboardConfig config, const std::string& socket, std::unique_ptr<FleetPages> fleet);
  WebResponse route(const WebRequest& request);
  WebResponse get(const WebRequest& request, const std::string& user);
  WebResponse get_from_daemon(const ViewRequest& request);
  WebResponse post(const WebRequest& request, const std::string& user);
  [[nodiscard]] WebResponse session(const Visitor& visitor) const;
  [[nodiscard]] WebResponse drill_report(const std::string& name) const;
  WebResponse decisions(const ViewRequest& request);
  WebResponse metrics();

  agent::DashboardConfig config_;
  Admission admission_;
  DrillList drills_;
  std::unique_ptr<FleetPages> fleet_;
  NodeDaemon daemon_;
  std::mutex decisions_mutex_;
  std::optional<std::pair<std::uint64_t, WebResponse>> decisions_;  // with the number of the newest event in it
  std::unique_ptr<WebServer> server_;                               // last, so that its threads end first
};

}  // namespace hapair::dashboard
