// The "dashboard" section. Only hapair-dashboard and `hapair check` read it, so an error there cannot stop a pool.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "ccm/config/document.h"

namespace hapair::agent {

inline constexpr std::uint16_t kDashboardPort = 7480;
inline constexpr auto kDashboardOperations = std::to_array<std::string_view>(
    {"takeover", "giveback", "pool-move", "pool-clear", "pool-stop", "pool-start", "pool-maintenance-on",
     "pool-maintenance-off", "standby-on", "standby-off", "maintenance-on", "maintenance-off", "resource-restart",
     "resource-cleanup", "fence-test"});

// Other nodes' dashboards, whose state this one shows too.
struct FleetPagesConfig {
  std::vector<std::string> pages{};  // "https://gamma:7480"
  std::string ca_file{};             // PEM file with their certificate authorities; empty: the system's
  std::string login_file{};          // one line NAME:PASSWORD for them; empty: no login
};

struct DashboardConfig {
  // These four are top-level keys.
  std::string pair{};
  std::string node{};
  std::string run_dir{};    // hapaird's control socket is there
  std::string state_dir{};  // the reports of drills are there
  std::string address = "127.0.0.1";
  std::uint16_t port = kDashboardPort;  // 0: any free port, which is logged
  bool actions = false;                 // allow changes from the dashboard
  std::vector<std::string> hosts{};     // allowed Host names, besides localhost and addresses
  std::string certificate{};            // with its chain; empty: no TLS
  std::string certificate_key{};
  std::vector<std::pair<std::string, std::string>> users{};  // name, hash of the password; empty: no login
  std::vector<std::string> viewers{};                        // the users who may only look
  FleetPagesConfig fleet{};
  std::optional<std::vector<std::string>> operations{};  // those that `actions` allows; not set: all
  bool any_account = false;  // from the command line: every local account may act without a login

  [[nodiscard]] bool allows(const std::string& operation) const {
    return actions && (!operations || std::ranges::count(*operations, operation) > 0);
  }
};

bool is_loopback(const std::string& address);
// A name that is safe in an HTTP login and in the event log.
bool is_user_name(const std::string& name);
bool is_host_name(const std::string& name);

std::expected<DashboardConfig, ccm::ConfigProblems> load_dashboard_config(const std::string& file);
std::expected<DashboardConfig, ccm::ConfigProblems> read_dashboard_config(ccm::Document document);
// Whether the text is a numeric IP address, without a zone.
bool is_address(const std::string& text);

}  // namespace hapair::agent
