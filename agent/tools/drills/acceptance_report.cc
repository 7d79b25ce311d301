#include "agent/tools/drills/acceptance_report.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "agent/base/os/printable.h"
#include "agent/tools/drills/acceptance_part.h"
#include "agent/tools/drills/json_fields.h"
#include "agent/tools/render/text.h"

namespace hapair::drills {

bool has_passed(const cli::Json& part) {
  const cli::Json& steps = part.at("steps");
  return !steps.empty() &&
         std::all_of(steps.begin(), steps.end(), [](const cli::Json& step) { return step["state"] == "passed"; });
}

cli::Json acceptance_report(const std::string& pair, const cli::Json& own, const cli::Json& partner) {
  const auto is_outdated = [&](const cli::Json& part) {
    return !part.at("steps").empty() && text(part, "site") != site_of(own, partner);
  };
  const bool passed = has_passed(own) && has_passed(partner);
  const bool outdated = is_outdated(own) || is_outdated(partner) || (passed && own.value("awaits_test", false));
  const auto node = [](const cli::Json& tested, const cli::Json& observer) {
    return cli::Json{{"node", tested.at("node")},
                     {"hardware", tested.value("hardware", cli::Json::object())},
                     {"steps", observer.at("steps")}};
  };
  return {{"pair", pair},
          {"ok", passed && !outdated},
          {"running", own.value("running", false) || partner.value("running", false)},
          {"outdated", outdated},
          {"nodes", {node(partner, own), node(own, partner)}}};
}

std::string step_line(const std::string& tested_node, const cli::Json& step) {
  const std::string result = agent::printable_line(text(step, "text"), 4000);
  return fmt::format("  {} {}, {}{}{}\n", cli::padded(text(step, "state"), 7), tested_node, text(step, "name"),
                     result.empty() ? "" : ": ", result);
}

std::string acceptance_text(const cli::Json& report) {
  std::string out;
  std::string tests;
  for (const cli::Json& node : report.at("nodes")) {
    out += text(node, "node") + "\n";
    for (const auto& [device, model] : node.at("hardware").items())
      out += fmt::format("  {} {}\n", cli::padded(device, 20), model.is_string() ? model.get<std::string>() : "");
    for (const cli::Json& step : node.at("steps")) tests += step_line(text(node, "node"), step);
    if (node.at("steps").empty()) tests += step_line(text(node, "node"), {{"state", "waiting"}, {"name", "all tests"}});
  }
  const char* verdict = report.value("ok", false)        ? "is accepted."
                        : report.value("running", false) ? "is being tested."
                        : report.value("outdated", false)
                            ? "is NOT accepted, because its configuration or a device has changed since these tests."
                            : "is NOT accepted. To go on, run: hapair drill run acceptance";
  return fmt::format("{}tests\n{}\nThe pair {} {}\n", out, tests, text(report, "pair"), verdict);
}

}  // namespace hapair::drills
