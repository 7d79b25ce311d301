// A pool's systemd units that also start at boot.
#include <fmt/core.h>
#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/files/settings.h"
#include "agent/types/outside/config_lines.h"
#include "agent/types/outside/node_scan.h"

namespace hapair::cli::outside {
namespace {

constexpr std::array kUnitFolders{"/etc/systemd/system/", "/usr/local/lib/systemd/system/", "/usr/lib/systemd/system/",
                                  "/lib/systemd/system/"};

// An alias is a link to the unit's file.
std::string primary_unit_name(const std::string& unit) {
  for (const char* folder : kUnitFolders) {
    std::error_code error;
    const std::filesystem::path file = std::filesystem::canonical(folder + unit, error);
    if (!error) return file == "/dev/null" ? "" : unit.contains('@') ? unit : file.filename().string();
  }
  return unit;
}

// `systemctl enable` makes its links in these.
std::vector<std::filesystem::path> link_folders() {
  std::vector<std::filesystem::path> folders;
  for (const std::string& folder : paths_matching("/etc/systemd/system/*.*.*")) {
    if (folder.ends_with(".wants") || folder.ends_with(".requires") || folder.ends_with(".upholds"))
      folders.emplace_back(folder);
  }
  return folders;
}

constexpr std::array kTriggers{".socket", ".timer", ".path"};

std::string service_of_same_name(const std::string& unit) {
  return std::filesystem::path(unit).replace_extension(".service");
}

// Includes the service that a socket, timer or path unit starts.
std::vector<std::string> units_needed_by(const std::string& unit) {
  std::vector<std::string> needed;
  const bool triggers = std::ranges::any_of(kTriggers, [&unit](const char* kind) { return unit.ends_with(kind); });
  if (triggers) needed.push_back(primary_unit_name(service_of_same_name(unit)));
  for (const auto& [key, value] : unit_settings(unit)) {
    if (triggers && (key == "Unit" || key == "Service")) needed.front() = primary_unit_name(value);
    if (key != "Wants" && key != "Requires" && key != "BindsTo" && key != "Upholds") continue;
    for (const std::string& name : files::split_trimmed(value, " \t")) needed.push_back(primary_unit_name(name));
  }
  return needed;
}

// Maps each unit that an enabled unit outside the pool needs, also through others, to that enabled unit.
std::map<std::string, std::string> units_pulled_in(const NodeScan& scan, agent::PoolIndex pool) {
  const auto in_pool = [&](const std::string& name) {
    return std::ranges::any_of(scan.pools()[pool].resources, [&name](const agent::ResourceConfig& each) {
      return !each.unit.empty() && primary_unit_name(each.unit) == name;
    });
  };
  std::vector<std::pair<std::string, std::string>> open;
  for (const std::filesystem::path& folder : link_folders()) {
    if (in_pool(folder.stem())) continue;
    for (const std::string& name : names_in(folder)) open.emplace_back(name, name);
  }
  std::map<std::string, std::string> pulled_in;
  while (!open.empty()) {
    const auto [unit, enabled] = open.back();
    open.pop_back();
    // scan_units() repairs a trigger with the name of the pool's service.
    if (in_pool(unit) || (unit == enabled && in_pool(service_of_same_name(unit)))) continue;
    for (const std::string& name : units_needed_by(unit)) {
      if (!name.empty() && pulled_in.emplace(name, enabled).second) open.emplace_back(name, enabled);
    }
  }
  return pulled_in;
}

void scan_dependencies(NodeScan& scan) {
  std::map<agent::PoolIndex, std::map<std::string, std::string>> pulled_in;
  for (const agent::ResourceId id : scan.resources()) {
    const std::string& unit = scan.resource(id).unit;
    if (unit.empty()) continue;
    if (!pulled_in.contains(id.pool)) pulled_in[id.pool] = units_pulled_in(scan, id.pool);
    const auto found = pulled_in[id.pool].find(primary_unit_name(unit));
    if (found == pulled_in[id.pool].end()) continue;
    scan.report({.resource = id,
                 .text = fmt::format("{} is enabled and needs {}, so that starts without hapair", found->second, unit),
                 .manual_remedy = "add " + found->second + " to the pool, or remove the dependency"});
  }
}

}  // namespace

bool systemd_runs() { return path_exists("/run/systemd/system"); }

std::vector<std::string> units_starting(const std::string& unit) {
  const std::string name = primary_unit_name(unit);
  std::vector<std::string> starters;
  for (const std::filesystem::path& path : link_folders()) {
    std::error_code ignored;
    if (!name.empty() && std::filesystem::is_symlink(path / name, ignored)) starters.push_back(path.stem());
  }
  return starters;
}

std::vector<std::pair<std::string, std::string>> unit_settings(const std::string& unit) {
  const std::size_t at = unit.find('@');
  const std::string pattern =
      at == std::string::npos || !unit.contains('.') ? unit : unit.substr(0, at + 1) + unit.substr(unit.rfind('.'));
  std::string content;
  std::map<std::string, std::string> drop_ins;
  bool found = false;
  for (const std::string& name : {unit, pattern}) {
    for (const char* folder : kUnitFolders) {
      if (!found && path_exists(folder + name)) {
        content = settings_in(folder + name);
        found = true;
      }
      for (const std::string& file : names_in(folder + name + ".d")) {
        if (file.ends_with(".conf")) drop_ins.emplace(file, fmt::format("{}{}.d/{}", folder, name, file));
      }
    }
  }
  for (const auto& [name, file] : drop_ins) content += "\n" + settings_in(file);
  std::vector<std::pair<std::string, std::string>> settings;
  for (const ConfigLine& line : continued_lines(content, Syntax::systemd)) {
    if (const std::size_t equals = line.text.find('='); equals != std::string::npos)
      settings.emplace_back(trimmed(line.text.substr(0, equals)), trimmed(line.text.substr(equals + 1)));
  }
  return settings;
}

PreparationStep disabling_step(const std::string& unit) {
  return {.what = "keep " + unit + " from starting at boot",
          .command = {"systemctl", "disable", "--", primary_unit_name(unit)}};
}

void scan_units(NodeScan& scan) {
  scan_dependencies(scan);
  for (const agent::ResourceId id : scan.resources()) {
    const std::string& unit = scan.resource(id).unit;
    const auto is_enabled = [&](const std::string& name) {
      return std::ranges::any_of(units_starting(name),
                                 [&](const std::string& starter) { return !scan.pool_runs(id.pool, {starter}); });
    };
    if (!unit.empty() && is_enabled(unit))
      scan.report(
          {id, unit + " is enabled, so it starts at boot without hapair", {.before_edit = {disabling_step(unit)}}});
    if (!unit.ends_with(".service")) continue;
    for (const char* kind : kTriggers) {
      const std::string trigger = std::filesystem::path(unit).replace_extension(kind);
      if (scan.pool_runs(id.pool, {trigger}) || !is_enabled(trigger)) continue;
      const PreparationStep step{.what = "stop and disable " + trigger,
                                 .command = {"systemctl", "disable", "--now", "--", trigger}};
      scan.report({id,
                   fmt::format("{} is enabled, so it can start {} without hapair", trigger, unit),
                   {.before_edit = {step}}});
    }
  }
}

}  // namespace hapair::cli::outside
