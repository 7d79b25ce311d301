// Decides who may look and who may act. Thread-safe.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "agent/config/dashboard_config.h"
#include "agent/tools/dashboard/login.h"
#include "agent/tools/dashboard/web_server.h"

namespace hapair::dashboard {

struct Visitor {
  std::string name;       // the user, or without a login the local account; empty if that is unknown
  std::string read_only;  // why it may not act; empty if it may
};

class Admission {
 public:
  // `config` outlives this.
  explicit Admission(const agent::DashboardConfig& config) : config_(config), login_(config.users) {}

  // Refuses other methods than GET, HEAD and POST, and requests that another site may have caused.
  [[nodiscard]] std::optional<WebResponse> check_site(const WebRequest& request) const;
  // A browser has a session, and a program sends its password with each request. The name is empty without users.
  std::expected<std::string, WebResponse> identify(const WebRequest& request);
  [[nodiscard]] Visitor visitor(const WebRequest& request, const std::string& user) const;

  WebResponse log_in(const WebRequest& request);
  WebResponse log_out(const WebRequest& request);

 private:
  std::optional<WebResponse> check_password(const WebRequest& request, const Credentials& given);
  [[nodiscard]] std::string cookie_name() const;

  const agent::DashboardConfig& config_;
  Login login_;
};

}  // namespace hapair::dashboard
