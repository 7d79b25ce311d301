#include "agent/config/dashboard_config.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <cctype>
#include "agent/base/os/text.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

using ccm::ConfigObject;

constexpr std::size_t kMaxNameBytes = 64;

// Also finds a hash that has lost its end when it was copied. The last part has at least 32 bytes, in Base64.
bool is_password_hash(const std::string& hash) {
  constexpr std::size_t kDigestCharacters = 43;
  return hash.starts_with("$argon2") && std::ranges::count(hash, '$') == 5 &&
         hash.size() - hash.rfind('$') > kDigestCharacters;
}

void read_users(ConfigObject& dashboard, DashboardConfig& config) {
  config.users = dashboard.text_map("users");
  for (const auto& [name, hash] : config.users) {
    const std::string where = dashboard.path("users") + "." + name;
    if (!is_user_name(name)) {
      dashboard.problems().add(where, "the name \"" + name + "\"", "at most 64 letters, digits, '-', '_', '.' and '@'");
    }
    if (!is_password_hash(hash)) {
      dashboard.problems().add(where, "a value that is not a whole password hash",
                               "the output of hapair-dashboard --hash-password");
    }
  }
  config.viewers = dashboard.texts("viewers");
  for (const std::string& name : config.viewers) {
    if (std::ranges::count(config.users, name, &std::pair<std::string, std::string>::first) == 0)
      dashboard.problems().add(dashboard.path("viewers"), "\"" + name + "\"", "names from dashboard.users");
  }
}

// True for a URL with only a scheme, host and port, as httplib requires.
bool is_page(const std::string& text) {
  const std::size_t scheme = text.starts_with("https://") ? 8 : text.starts_with("http://") ? 7 : 0;
  return scheme != 0 && text.size() > scheme && text.find_first_of("/?#@ ", scheme) == std::string::npos;
}

void read_fleet(ConfigObject& dashboard, FleetPagesConfig& fleet) {
  ConfigObject object = dashboard.object("fleet", false);
  fleet.pages = object.texts("pages");
  for (const std::string& page : fleet.pages) {
    if (is_page(page)) continue;
    object.problems().add(object.path("pages"), "\"" + page + "\"", "https://HOST:PORT or http://HOST:PORT");
  }
  fleet.ca_file = object.text("ca_file");
  fleet.login_file = object.text("login_file");
  const bool plain =
      std::ranges::any_of(fleet.pages, [](const std::string& page) { return page.starts_with("http:"); });
  if (!fleet.login_file.empty() && plain) {
    object.problems().add_sentence(object.path("login_file"),
                                   "the password would be sent unencrypted; use https:// for every page");
  }
  object.finish();
}

void check_reach(ConfigObject& dashboard, const DashboardConfig& config) {
  const auto missing = [&](const char* key, const std::string& what) {
    dashboard.problems().add_sentence(dashboard.path(key),
                                      "address is " + config.address + ", which other machines can reach, but " + what +
                                          "; set it, or keep the address 127.0.0.1 and connect with ssh -L");
  };
  if (config.certificate.empty() != config.certificate_key.empty()) {
    dashboard.problems().add_sentence(dashboard.path("certificate"),
                                      "certificate and certificate_key must be set together");
  }
  if (is_loopback(config.address)) return;
  if (config.certificate.empty()) missing("certificate", "certificate is not set, so traffic would be unencrypted");
  if (config.users.empty()) missing("users", "users is not set, so anyone could connect");
}

}  // namespace

bool is_user_name(const std::string& name) {
  const auto fits = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.' || c == '@';
  };
  return !name.empty() && name.size() <= kMaxNameBytes && std::ranges::all_of(name, fits);
}

bool is_host_name(const std::string& name) {
  const auto fits = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '.'; };
  return !name.empty() && name.size() <= 253 && std::ranges::all_of(name, fits);
}

bool is_address(const std::string& text) {
  in6_addr ignored{};
  return ::inet_pton(AF_INET, text.c_str(), &ignored) == 1 || ::inet_pton(AF_INET6, text.c_str(), &ignored) == 1;
}

bool is_loopback(const std::string& address) {
  in_addr four{};
  if (::inet_pton(AF_INET, address.c_str(), &four) == 1) return (ntohl(four.s_addr) >> 24U) == IN_LOOPBACKNET;
  in6_addr six{};
  return ::inet_pton(AF_INET6, address.c_str(), &six) == 1 && IN6_IS_ADDR_LOOPBACK(&six);
}

std::expected<DashboardConfig, ccm::ConfigProblems> load_dashboard_config(const std::string& file) {
  auto document = ccm::load_document(file);
  if (!document) return std::unexpected(document.error());
  return read_dashboard_config(std::move(*document));
}

std::expected<DashboardConfig, ccm::ConfigProblems> read_dashboard_config(ccm::Document document) {
  ccm::ConfigProblems& problems = document.problems;
  ConfigObject root(document.root.get(), "", problems);
  DashboardConfig config;
  if (root.has("pair") && root.has("node")) {
    config.pair = root.text("pair");
    config.node = root.text("node");
  }
  config.run_dir = root.text("run_dir");
  config.state_dir = root.text("state_dir");
  ConfigObject dashboard = root.object("dashboard", false);
  config.address = dashboard.text("address");
  if (!is_address(config.address)) {
    problems.add(dashboard.path("address"), "\"" + config.address + "\"", "a numeric IP address of this node");
  }
  config.port = dashboard.integer<std::uint16_t>("port");
  config.actions = dashboard.boolean("actions");
  dashboard.leave("operations");
  if (dashboard.has("operations")) config.operations = dashboard.texts("operations");
  for (const std::string& operation : config.operations.value_or(std::vector<std::string>())) {
    if (std::ranges::count(kDashboardOperations, operation) == 0)
      problems.add(dashboard.path("operations"), "\"" + operation + "\"", joined(kDashboardOperations));
  }
  config.hosts = dashboard.texts("hosts");
  for (std::string& host : config.hosts) {
    if (!is_host_name(host)) {
      problems.add(dashboard.path("hosts"), "\"" + host + "\"", "host names of this node, without scheme or port");
    }
    host = in_lower_case(host);
  }
  config.certificate = dashboard.text("certificate");
  config.certificate_key = dashboard.text("certificate_key");
  read_users(dashboard, config);
  read_fleet(dashboard, config.fleet);
  if (is_address(config.address)) check_reach(dashboard, config);
  dashboard.finish();
  if (!problems.empty()) return std::unexpected(problems);
  return config;
}

}  // namespace hapair::agent
