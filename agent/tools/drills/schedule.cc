#include "agent/tools/drills/schedule.h"

#include <fmt/core.h>

#include <filesystem>
#include <fstream>

#include "agent/base/os/run_to_end.h"
#include "agent/config/agent_config.h"
#include "agent/tools/drills/catalogue.h"
#include "agent/tools/drills/setting.h"
#include "agent/tools/render/answer.h"
#include "ccm/base/fd.h"
#include "ccm/base/join.h"

namespace hapair::drills {
namespace {

using cli::Exit;

constexpr const char* kService = "/etc/systemd/system/hapair-drill.service";
constexpr const char* kTimer = "/etc/systemd/system/hapair-drill.timer";
constexpr Duration kSystemctlTimeout = std::chrono::seconds(30);

std::expected<void, std::string> run_systemd(std::vector<std::string> words) {
  const std::string program = words.front();
  const auto result = agent::run_tool(std::move(words), kSystemctlTimeout);
  if (result.succeeded()) return {};
  return std::unexpected(agent::objection_of(result, program));
}

std::expected<void, std::string> write_unit(const char* path, const std::string& text) {
  std::ofstream file(path, std::ios::trunc);
  file << text;
  if (!file.flush()) return std::unexpected(errno_text(path));
  return {};
}

std::expected<void, std::string> install(const Units& units) {
  if (auto done = write_unit(kService, units.service); !done) return done;
  if (auto done = write_unit(kTimer, units.timer); !done) return done;
  if (auto done = run_systemd({"/usr/bin/systemctl", "daemon-reload"}); !done) return done;
  return run_systemd({"/usr/bin/systemctl", "enable", "--now", "hapair-drill.timer"});
}

std::expected<void, std::string> uninstall() {
  auto stopped = run_systemd({"/usr/bin/systemctl", "disable", "--now", "hapair-drill.timer"});
  std::error_code ignored;
  std::filesystem::remove(kService, ignored);
  std::filesystem::remove(kTimer, ignored);
  if (!stopped) return stopped;
  return run_systemd({"/usr/bin/systemctl", "daemon-reload"});
}

}  // namespace

// A drill that fails keeps the later ones from running.
Units units_of(const ScheduleOptions& options, const std::string& program, const std::string& config,
               const std::string& pair) {
  std::string commands;
  std::string names;
  for (const std::string& fault : options.faults) {
    commands += fmt::format("ExecStart={} --config {} drill run {} --yes {}\n", program, config, fault, pair);
    append_item(names, fault);
  }
  return {.service = fmt::format("[Unit]\n"
                                 "Description=Failover drills of pair {}: {}\n"
                                 "After=hapaird.service\n\n"
                                 "[Service]\n"
                                 "Type=oneshot\n"
                                 "# The drill helper must outlive a killed drill to undo its fault.\n"
                                 "KillMode=process\n"
                                 "{}",
                                 pair, names, commands),
          .timer = fmt::format("[Unit]\n"
                               "Description=Schedule for the failover drills of pair {}\n\n"
                               "[Timer]\n"
                               "OnCalendar={}\n\n"
                               "[Install]\n"
                               "WantedBy=timers.target\n",
                               pair, options.when)};
}

Exit schedule(const cli::Common& common, const ScheduleOptions& options) {
  const auto failed = [&common](const std::string& why) { return cli::complain(common, {Exit::failed, why}); };
  if (options.remove) {
    const auto done = uninstall();
    return done ? Exit::ok : failed(done.error());
  }
  const auto config = agent::load_agent_config(common.config);
  if (!config) return cli::complain(common, {Exit::configuration, config.error().lines().front()});
  if (options.faults.empty() || options.when.empty()) {
    return cli::complain(
        common,
        {Exit::usage,
         "name the drills and a time, for example: hapair drill schedule agent-kill planned --on \"Sun 03:00\""});
  }
  for (const std::string& name : options.faults) {
    const auto fault = find_fault(name);
    if (!fault) return cli::complain(common, fault.error());
    if ((*fault)->place != Place::nowhere) continue;
    return cli::complain(
        common,
        {Exit::usage, fmt::format("{} must be performed manually, because no node would be left to undo it", name)});
  }
  // systemd validates the value. A second line would add a key to the unit.
  const bool one_line = options.when.find_first_of("\r\n") == std::string::npos;
  const auto calendar = run_systemd({"/usr/bin/systemd-analyze", "calendar", "--", options.when});
  if (!one_line || !calendar) {
    return cli::complain(common,
                         {Exit::usage, fmt::format("--on: {}", one_line ? calendar.error() : "must be a single line")});
  }
  std::error_code ignored;
  const std::string program = std::filesystem::read_symlink("/proc/self/exe", ignored).string();
  const Units units = units_of(options, program, common.config, config->pair.pair.text());
  if (options.show) {
    cli::print(fmt::format("# {}\n{}\n# {}\n{}", kService, units.service, kTimer, units.timer));
    return Exit::ok;
  }
  const auto done = install(units);
  if (!done) return failed(done.error());
  cli::print("installed; systemctl list-timers hapair-drill.timer shows the next run\n");
  return Exit::ok;
}

}  // namespace hapair::drills
