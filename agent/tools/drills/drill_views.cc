// The read-only subcommands of `hapair drill`.
#include <fmt/core.h>

#include <algorithm>
#include <iterator>

#include "agent/tools/drills/acceptance.h"
#include "agent/tools/drills/archive.h"
#include "agent/tools/drills/drill_run.h"
#include "agent/tools/drills/drill_text.h"
#include "agent/tools/drills/guardian.h"
#include "agent/tools/drills/line_session.h"
#include "agent/tools/drills/report.h"
#include "agent/tools/drills/setting.h"
#include "agent/tools/render/answer.h"

namespace hapair::drills {

using cli::Common;
using cli::Exit;
using cli::Json;

namespace {

// Checks that no other drill is running. Releases the lock at once, so that a drill can take it.
Point no_other(const std::string& run_dir) {
  const auto lock = open_lock(run_dir);
  return {"no other drill is running", lock ? std::string() : lock.error()};
}

// Starts a guardian on the partner without injecting the fault. The guardian reports whether the fault is allowed and
// possible, and whether another drill is running.
Point would_make(const Fault& fault, const Setting& setting) {
  const std::string node = setting.config.pair.partner.text();
  Point point{fmt::format("{} allows {} and can inject it", node, fault.name), {}};
  auto guardian =
      LineSession::start(on_partner(setting.drills, {"hapair", "drill", "inject", std::string(fault.name), "--drill",
                                                     fmt::format("plan-{}", fault.name), "--from",
                                                     setting.config.pair.node.text(), "--for-ms", "1000"}));
  if (!guardian) {
    point.missing = guardian.error();
    return point;
  }
  const auto answer = guardian->await("ready", kPartnerTimeout);
  if (!answer) point.missing = fmt::format("cannot start the drill helper on {}: {}", node, guardian->complaint());
  if (answer && answer->contains("refused")) point.missing = answer->value("refused", std::string());
  guardian->finish(kPartnerTimeout);
  return point;
}

}  // namespace

Exit plan(const Common& common, const std::string& name) {
  const auto fault = find_fault(name);
  if (!fault) return cli::complain(common, fault.error());
  const auto setting = load(common);
  if (!setting) return cli::complain(common, setting.error());
  const PairView view = observe_pair(common, setting->drills);
  auto points = readiness(**fault, setting->config, view);
  points.push_back(no_other(setting->config.pair.run_dir));
  if (view.there) points.push_back(would_make(**fault, *setting));
  const Plan plan = plan_of(**fault, setting->config, points);
  if (common.json) {
    cli::print_json(plan_json(plan));
  } else {
    cli::print(plan_text(plan));
  }
  return missing_of(points).empty() ? Exit::ok : Exit::failed;
}

Exit list(const Common& common) {
  const auto setting = load(common);
  if (!setting) return cli::complain(common, setting.error());
  if (common.json) {
    cli::print_json(catalogue_json(setting->config));
  } else {
    cli::print(catalogue_text(setting->config));
  }
  return Exit::ok;
}

Exit report(const Common& common, const ReportOptions& options) {
  if (options.drill == kAcceptance) {
    if (options.format == "junit" || options.format == "html")
      return cli::complain(common, {Exit::usage, "the acceptance's report has the formats text and json"});
    return report_acceptance(common, common.json || options.format == "json");
  }
  const auto setting = load(common);
  if (!setting) return cli::complain(common, setting.error());
  const Archive archive(setting->config.state_dir);
  const std::vector<Json> all = archive.all();
  if (options.all && (common.json || options.format == "json")) {
    cli::print_json(all);
    return Exit::ok;
  }
  if (options.all) {
    for (const Json& drill : all) {
      cli::print(
          fmt::format("{}  {}\n", drill.value("ok", false) ? "ok " : "NOT", drill.value("drill", std::string())));
    }
    return Exit::ok;
  }
  const std::vector<std::string> names = archive.names();
  const std::string wanted = options.drill.empty() && !names.empty() ? names.back() : options.drill;
  if (archive.is_newer(wanted)) {
    return cli::complain(
        common, {Exit::failed, fmt::format("a newer hapair wrote the report of drill {}; upgrade to read it", wanted)});
  }
  const auto it = options.drill.empty() ? (all.empty() ? all.end() : std::prev(all.end()))
                                        : std::ranges::find_if(all, [&](const Json& drill) {
                                            return drill.value("drill", std::string()) == options.drill;
                                          });
  if (it == all.end()) {
    return cli::complain(common,
                         {Exit::failed, options.drill.empty()
                                            ? "no drill has been run on this node; see hapair drill list"
                                            : fmt::format("no drill \"{}\" in {}; hapair drill report --all lists them",
                                                          options.drill, archive.folder())});
  }
  if (common.json || options.format == "json") {
    cli::print_json(*it);
  } else {
    cli::print(options.format == "junit"  ? report_junit(*it)
               : options.format == "html" ? report_html(*it)
                                          : report_text(*it));
  }
  return Exit::ok;
}

}  // namespace hapair::drills
