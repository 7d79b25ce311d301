#include "agent/tools/cli/apply/dashboard_edit.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "agent/tools/cli/apply/pair_file.h"

namespace hapair::cli {
namespace {

// The usual port is also that of an iwarp rail, so a dashboard on every address would take it from ccmd.
constexpr const char* kTlsPort = "7443";

std::string json_string(const std::string& text) { return nlohmann::json(text).dump(); }

void set_listed(ConfigText& file, const char* list, const std::string& item, bool listed) {
  const TextPath path{"dashboard", list};
  const std::vector<std::string> items = file.values(path);
  const auto found = std::ranges::find(items, json_string(item));
  if (listed && found == items.end()) {
    if (!file.has(path)) file.set(path, "[]");
    file.append(path, "      " + json_string(item));
  }
  if (!listed && found != items.end()) file.erase({"dashboard", list, std::to_string(found - items.begin())});
}

}  // namespace

std::string with_dashboard_user(const std::string& text, const DashboardUser& user) {
  ConfigText file(text);
  const auto set_default = [&file](const TextPath& path, const std::string& value) {
    if (!file.has(path)) file.set(path, value);
  };
  set_default({"dashboard"}, "{}");
  const bool opens = !user.listen.empty() || parse_config_text(text)["dashboard"]["users"].empty();
  if (opens && !file.has({"dashboard", "certificate"})) {
    file.set({"dashboard", "certificate"}, json_string(kDashboardCertificate));
    file.set({"dashboard", "certificate_key"}, json_string(kDashboardKey));
    set_default({"dashboard", "address"}, json_string("0.0.0.0"));
    set_default({"dashboard", "port"}, kTlsPort);
  }
  if (!user.listen.empty()) {
    file.set({"dashboard", "address"}, json_string(user.listen));
    set_default({"dashboard", "port"}, kTlsPort);
  }
  for (const std::string& host : user.hosts) set_listed(file, "hosts", host, true);
  const bool is_new = !file.has({"dashboard", "users", user.name});
  if (user.may_act || (is_new && !user.view_only && !file.has({"dashboard", "actions"}))) {
    // The existing users of a read-only dashboard must not gain rights with it.
    if (file.value({"dashboard", "actions"}) != "true" && file.has({"dashboard", "users"})) {
      const nlohmann::json users = parse_config_text(file.value({"dashboard", "users"}));
      for (const auto& other : users.items()) set_listed(file, "viewers", other.key(), true);
    }
    file.set({"dashboard", "actions"}, "true");
  }
  set_default({"dashboard", "users"}, "{}");
  file.set({"dashboard", "users", user.name}, json_string(user.hash));
  if (user.view_only || user.may_act) set_listed(file, "viewers", user.name, user.view_only);
  return file.text();
}

std::expected<std::string, std::string> without_dashboard_user(const std::string& text, const std::string& name) {
  ConfigText file(text);
  const TextPath path{"dashboard", "users", name};
  if (!file.has(path)) return std::unexpected("the dashboard has no user " + name);
  if (parse_config_text(file.value({"dashboard", "users"})).size() == 1)
    return std::unexpected(name + " is the last user. Add another, or run: systemctl disable --now hapair-dashboard");
  file.erase(path);
  set_listed(file, "viewers", name, false);
  return file.text();
}

}  // namespace hapair::cli
