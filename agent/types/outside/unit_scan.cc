// A pool's systemd units that also start at boot.
#include <fmt/core.h>
#include <algorithm>
#include <filesystem>
#include "agent/base/os/folders.h"
#include "agent/types/outside/node_scan.h"

namespace hapair::cli::outside {
namespace {

// An alias is a link to the unit's file.
std::string primary_unit_name(const std::string& unit) {
  for (const char* folder : {"/etc/systemd/system/", "/usr/lib/systemd/system/", "/lib/systemd/system/"}) {
    std::error_code error;
    const std::filesystem::path file = std::filesystem::canonical(folder + unit, error);
    if (!error) return file == "/dev/null" ? "" : unit.contains('@') ? unit : file.filename().string();
  }
  return unit;
}

}  // namespace

bool systemd_runs() { return path_exists("/run/systemd/system"); }

std::vector<std::string> units_starting(const std::string& unit) {
  const std::string name = primary_unit_name(unit);
  std::vector<std::string> starters;
  for (const std::string& folder : paths_matching("/etc/systemd/system/*.*.*")) {
    const std::filesystem::path path(folder);
    const bool starts = folder.ends_with(".wants") || folder.ends_with(".requires") || folder.ends_with(".upholds");
    std::error_code ignored;
    if (starts && !name.empty() && std::filesystem::is_symlink(path / name, ignored)) starters.push_back(path.stem());
  }
  return starters;
}

PreparationStep disabling_step(const std::string& unit) {
  return {.what = "keep " + unit + " from starting at boot",
          .command = {"systemctl", "disable", "--", primary_unit_name(unit)}};
}

void scan_units(NodeScan& scan) {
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
    for (const char* kind : {".socket", ".timer", ".path"}) {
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
