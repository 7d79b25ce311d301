#include "agent/config/named_files.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <nlohmann/json.hpp>
#include "agent/base/os/file_trust.h"
#include "agent/base/os/secrets.h"
#include "agent/types/files/settings.h"
#include "agent/types/pool_usages.h"

namespace hapair::agent {
namespace {

void drop_pool_paths(const AgentConfig& config, std::set<std::string>& paths) {
  std::erase_if(paths, [](const std::string& path) {
    return !path.starts_with('/') || path.starts_with("/dev/") || path.starts_with("/proc/") ||
           path.starts_with("/sys/");
  });
  for (const Usage& usage : usages_in(config.pools)) {
    std::string place = usage.kind == Usage::Kind::zfs_pool ? "/" + usage.name : usage.name;
    if (place.ends_with('/')) place.pop_back();
    if (!place.starts_with('/')) continue;
    std::erase_if(paths, [&place](const std::string& path) {
      return contains_location(place, path) || path.starts_with(place + " ");
    });
  }
}

void add_strings(const nlohmann::json& value, std::set<std::string>& texts) {
  if (value.is_string()) texts.insert(value.get<std::string>());
  if (!value.is_structured()) return;
  for (const auto& [key, member] : value.items()) {
    if (!names_password(key)) add_strings(member, texts);
  }
}

}  // namespace

std::string file_in_option(const std::string& name, const std::string& value) {
  if (!value.starts_with('/')) return {};
  if (name.ends_with("_script") || name.ends_with("-script")) return value.substr(0, value.find(' '));
  constexpr std::array kEndings{"file", "_path", "-path", "cacert", "kubeconfig", "openrc", "serviceaccount"};
  const bool is_file = std::ranges::any_of(kEndings, [&name](const char* ending) { return name.ends_with(ending); });
  return is_file && !name.starts_with("api") && !name.starts_with("debug") ? value : "";
}

std::vector<std::string> scripts_of(const FenceDeviceConfig& device) {
  std::vector<std::string> scripts;
  for (const auto& [name, value] : device.options) {
    if ((name.ends_with("script") || name.ends_with("path")) && !file_in_option(name, value).empty())
      std::ranges::copy(scripts_in(files::split_trimmed(value, " ")), std::back_inserter(scripts));
  }
  return scripts;
}

std::set<std::string> trusted_files(const AgentConfig& config) {
  std::set<std::string> paths;
  for (const AlertAgentConfig& alert : config.alerts) paths.insert(alert.path);
  for (const FenceDeviceConfig& device : config.fencing.devices) {
    std::ranges::copy(scripts_of(device), std::inserter(paths, paths.end()));
    if (device.kind == FenceKind::agent) paths.insert(device.program);
    for (const auto& [name, value] : device.options) paths.insert(file_in_option(name, value));
  }
  for (const PoolConfig& pool : config.pools) {
    for (const VetoConfig& veto : pool.vetoes)
      std::ranges::copy(scripts_in(veto.program), std::inserter(paths, paths.end()));
    for (const Need& need : needs_of(pool)) {
      if (need.kind == Need::Kind::file) paths.insert(need.name);
    }
  }
  drop_pool_paths(config, paths);
  return paths;
}

std::set<std::string> named_paths(const AgentConfig& config) {
  std::set<std::string> paths = trusted_files(config);
  for (const char* section : {"alerts", "dashboard", "drills", "pacemaker", "pools"}) {
    if (config.document->contains(section)) add_strings(config.document->at(section), paths);
  }
  for (const AlertAgentConfig& alert : config.alerts) paths.erase(alert.recipient);  // a log
  for (const FenceDeviceConfig& device : config.fencing.devices) {
    for (const auto& [name, value] : device.options) {
      if (name.ends_with("script"))
        std::ranges::copy(files::split_trimmed(value, " "), std::inserter(paths, paths.end()));
      else if (!names_password(name) && !name.starts_with("debug"))
        paths.insert(value);
    }
  }
  drop_pool_paths(config, paths);
  return paths;
}

}  // namespace hapair::agent
