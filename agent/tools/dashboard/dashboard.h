// The routes and access rules of one node's dashboard. It talks to hapaird only through the control socket, so hapaird
// never parses HTTP input.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "agent/config/dashboard_config.h"
#include "agent/tools/dashboard/drill_list.h"
#include "agent/tools/dashboard/fleet_pages.h"
#include "agent/tools/dashboard/live.h"
#include "agent/tools/dashboard/login.h"
#include "agent/tools/dashboard/web_server.h"

namespace hapair::dashboard {

class Dashboard {
 public:
  // `socket` is the path of hapaird's control socket.
  static std::expected<std::unique_ptr<Dashboard>, std::string> open(agent::DashboardConfig config, std::string socket,
                                                                     WebLimits limits = {}, LiveOptions live = {});
  Dashboard(const Dashboard&) = delete;
  Dashboard& operator=(const Dashboard&) = delete;
  ~Dashboard();

  [[nodiscard]] std::string url() const;
  [[nodiscard]] int port() const { return port_; }
  [[nodiscard]] Live& live() { return live_; }
  [[nodiscard]] WebCounters& counters() { return server_.counters(); }

 private:
  using Response = httplib::Server::HandlerResponse;

  Dashboard(agent::DashboardConfig config, std::string socket, WebLimits limits, LiveOptions live, TlsContext tls,
            std::unique_ptr<FleetPages> fleet);
  void add_routes();
  Response admit(const httplib::Request& request, httplib::Response& response);
  Response admit_user(const httplib::Request& request, httplib::Response& response);
  Response admit_action(const httplib::Request& request, httplib::Response& response);
  void act(const httplib::Request& request, httplib::Response& response, bool takeover);
  void operate(const httplib::Request& request, httplib::Response& response);
  std::string rails();
  std::string metrics();
  [[nodiscard]] std::string actor(const httplib::Request& request);

  agent::DashboardConfig config_;
  std::string socket_;
  std::string token_;  // the CSRF token, random for each run
  Login login_;
  DrillList drills_;
  std::unique_ptr<FleetPages> fleet_;
  Live live_;
  WebServer server_;
  int port_ = 0;
  std::thread listening_;
};

}  // namespace hapair::dashboard
