#include "agent/config/drill_config.h"

#include <algorithm>

namespace hapair::agent {
namespace {

using ccm::ConfigObject;

void check_fault(ConfigObject& object, const std::string& key, const std::string& fault) {
  if (std::ranges::find(kDrillFaults, fault) != kDrillFaults.end()) return;
  const std::string near = ccm::nearest_word(fault, {kDrillFaults.begin(), kDrillFaults.end()});
  object.problems().add(object.path(key), "\"" + fault + "\"",
                        "a fault listed by `hapair drill list`" + (near.empty() ? "" : ", such as " + near));
}

void check_program(ConfigObject& object, const std::string& key, const std::vector<std::string>& words) {
  if (!words.empty() && words.front().starts_with('/')) return;
  object.problems().add(object.path(key), words.empty() ? "nothing" : "\"" + words.front() + "\"",
                        "the absolute path of a program, followed by its arguments");
}

}  // namespace

std::vector<std::string> ssh_command(const std::string& partner) {
  return {"ssh", "-o", "BatchMode=yes", "-o", "ConnectTimeout=20", "-o", "ServerAliveInterval=15", "root@" + partner};
}

DrillConfig read_drills(ConfigObject& root) {
  ConfigObject object = root.object("drills", false);
  DrillConfig drills;
  drills.partner_command = object.texts("partner_command");
  if (!drills.partner_command.empty()) check_program(object, "partner_command", drills.partner_command);
  drills.allow = object.texts("allow");
  if (!object.has("allow")) drills.allow = {"planned", "power-off", "watchdog"};
  for (const std::string& fault : drills.allow) check_fault(object, "allow", fault);
  if (std::ranges::count(drills.allow, "power-off") > 0) drills.allow.emplace_back("power-device");
  drills.longest = object.milliseconds("longest_ms");
  drills.probe = object.text("probe");
  for (ConfigObject& entry : object.objects("programs", false)) {
    DrillProgram program{
        .fault = entry.text("fault", std::nullopt), .inject = entry.texts("inject"), .undo = entry.texts("undo")};
    check_fault(entry, "fault", program.fault);
    check_program(entry, "inject", program.inject);
    check_program(entry, "undo", program.undo);
    entry.finish();
    drills.programs.push_back(std::move(program));
  }
  object.finish();
  return drills;
}

std::expected<DrillConfig, ccm::ConfigProblems> load_drill_config(const std::string& file) {
  auto document = ccm::load_document(file);
  if (!document) return std::unexpected(document.error());
  return read_drill_config(std::move(*document));
}

std::expected<DrillConfig, ccm::ConfigProblems> read_drill_config(ccm::Document document) {
  ccm::ConfigProblems& problems = document.problems;
  ConfigObject root(document.root.get(), "", problems);
  DrillConfig drills = read_drills(root);
  if (!problems.empty()) return std::unexpected(problems);
  return drills;
}

}  // namespace hapair::agent
