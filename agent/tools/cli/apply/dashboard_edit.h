// Changes the "dashboard" section of a configuration's text. Pure.
#pragma once

#include <expected>
#include <string>
#include <vector>

namespace hapair::cli {

inline constexpr const char* kDashboardCertificate = "/etc/hapair/dashboard.crt";
inline constexpr const char* kDashboardKey = "/etc/hapair/dashboard.key";

struct DashboardUser {
  std::string name;
  std::string hash;
  bool view_only = false;
  std::string listen{};              // empty: see with_dashboard_user()
  std::vector<std::string> hosts{};  // the names under which browsers reach the nodes
  bool may_act = false;              // without this, an existing user who may only look stays so
};

// Adds or replaces the user. With the first user, or with `listen`, a dashboard without a certificate gets the two
// files above. It then listens for other machines, unless it has an address.
std::string with_dashboard_user(const std::string& text, const DashboardUser& user);
std::expected<std::string, std::string> without_dashboard_user(const std::string& text, const std::string& name);

}  // namespace hapair::cli
