#include "agent/tools/cli/commands/drill_commands.h"

#include <memory>
#include <string>

#include "agent/tools/drills/acceptance.h"
#include "agent/tools/drills/drill_run.h"
#include "agent/tools/drills/guardian.h"
#include "agent/tools/drills/probe.h"
#include "agent/tools/drills/schedule.h"

namespace hapair::drills {
namespace {

using cli::CommandLine;
using cli::Ending;

const std::vector<Ending> kEndings{{0, "success"},
                                   {1, "refused or failed"},
                                   {2, "usage error"},
                                   {3, "hapaird is not running on this node"},
                                   {78, "configuration error"}};

void add_plan(CommandLine& line, arguments::Command drill) {
  line.add(
      "list", {.what = "list the available faults", .example = "hapair drill list", .endings = kEndings},
      [&line] { return drills::list(line.common()); }, drill);
  const auto fault = std::make_shared<std::string>();
  line.add(
          "plan",
          {.what = "show a drill's requirements, expected result and undo step; changes nothing",
           .example = "hapair drill plan power-off",
           .endings = {{0, "the drill can run now"},
                       {1, "a pre-check failed"},
                       {2, "usage error"},
                       {78, "configuration error"}}},
          [&line, fault] { return drills::plan(line.common(), *fault); }, drill)
      .add_option("fault", *fault, "a fault from `hapair drill list`")
      .type_name("FAULT")
      .required();
}

void add_run(CommandLine& line, arguments::Command drill) {
  const auto options = std::make_shared<RunOptions>();
  arguments::Command run = line.add(
      "run",
      {.what = "inject a fault, measure the result, undo it and write a report",
       .example = "hapair drill run planned --probe tcp:10.0.0.102:2049",
       .endings = {{0, "the result was as expected"},
                   {1, "refused, or the result was not as expected"},
                   {2, "usage error"},
                   {3, "hapaird is not running on this node"},
                   {78, "configuration error"}}},
      [&line, options] { return drills::run(line.common(), *options); }, drill);
  run.add_option("fault", options->fault,
                 "a fault from `hapair drill list`, or `acceptance` to test both nodes' devices")
      .type_name("FAULT")
      .required();
  run.add_option("--yes", options->yes, "confirm with the pair's name instead of being asked").type_name("PAIR");
  run.add_flag("--again", options->again, "acceptance: also repeat the tests that have passed");
  run.add_option("--for", options->length, "how long the fault lasts, such as 5s (default: see hapair drill plan)")
      .type_name("TIME");
  run.add_option("--probe", options->probe,
                 "the service to poll during the drill: tcp:HOST:PORT, http://HOST/PATH, iscsi://HOST/IQN/LUN, "
                 "nfs://HOST/PATH, smb://HOST, "
                 "command:WORDS or none (default: drills.probe)")
      .type_name("SERVICE");
  run.add_option("--probe-at", options->probe_at,
                 "run the probe through this command, such as \"/usr/bin/ssh client\" (default: locally)")
      .type_name("COMMAND");
  run.add_option("--patience", options->wait_limit, "how long to wait for the pair to recover")
      .type_name("TIME")
      .show_default();
}

void add_report(CommandLine& line, arguments::Command drill) {
  const auto options = std::make_shared<ReportOptions>();
  arguments::Command report = line.add(
      "report", {.what = "show a drill's report", .example = "hapair drill report --format html", .endings = kEndings},
      [&line, options] { return drills::report(line.common(), *options); }, drill);
  report.add_option("drill", options->drill, "the drill's number, or `acceptance` (default: the latest)")
      .type_name("NUMBER");
  report.add_option("--format", options->format, "text, json, junit or html")
      .type_name("text|json|junit|html")
      .one_of({"text", "json", "junit", "html"});
  report.add_flag("--all", options->all, "list all reports, one per line");
}

void add_schedule(CommandLine& line, arguments::Command drill) {
  const auto options = std::make_shared<ScheduleOptions>();
  arguments::Command schedule = line.add(
      "schedule",
      {.what = "run drills in sequence from a systemd timer",
       .example = "hapair drill schedule agent-kill planned --on \"Sun 03:00\"",
       .endings = kEndings,
       .json = false},
      [&line, options] { return drills::schedule(line.common(), *options); }, drill);
  schedule.add_option("faults", options->faults, "a fault from `hapair drill list`").type_name("FAULT");
  schedule.add_option("--on", options->when, "a systemd.time(7) calendar event, such as \"Sun 03:00\"")
      .type_name("TIME");
  schedule.add_flag("--show", options->show, "print the units without installing them");
  schedule.add_flag("--remove", options->remove, "remove the schedule");
}

// Hidden commands that `run` starts on both nodes.
void add_parts(CommandLine& line, arguments::Command drill) {
  const auto options = std::make_shared<InjectOptions>();
  arguments::Command inject = line.add(
      "inject", {.what = "inject one fault under a dead-man timer", .example = "hapair drill run", .endings = kEndings},
      [&line, options] { return drills::inject(line.common(), *options); }, drill);
  inject.hide();
  inject.add_option("fault", options->fault, "the fault's name").required();
  inject.add_option("--drill", options->drill, "the drill's number").required();
  inject.add_option("--from", options->from, "the node that runs the drill").required();
  inject.add_option("--for-ms", options->for_ms, "undo the fault after this time").required().range(1, 3'600'000);
  inject.add_flag("--observer", options->observer, "this node runs the drill");
  inject.add_option("--lock-fd", options->lock_fd, "a descriptor that already holds the node's drill lock");
  const auto request = std::make_shared<PartRequest>();
  arguments::Command part = line.add(
      "part",
      {.what = "run or show this node's half of the acceptance", .example = "hapair drill run", .endings = kEndings},
      [&line, request] { return drills::serve_part(line.common(), *request); }, drill);
  part.hide();
  part.add_option("action", request->action, "what to do")
      .one_of({"describe", "progress", "plan", "start", "writes"})
      .required();
  part.add_option("--site", request->site, "the digest of both nodes' hardware");
  part.add_option("--pool", request->pool, "the pool whose disks are tested");
  part.add_option("--patience-s", request->patience_s, "how long to wait for the pair to recover");
  part.add_flag("--again", request->again, "also repeat the tests that have passed");
  const auto target = std::make_shared<std::string>();
  arguments::Command probe = line.add(
      "probe", {.what = "poll a service until standard input ends", .example = "hapair drill run", .endings = kEndings},
      [&line, target] { return drills::probe(line.common(), *target); }, drill);
  probe.hide();
  probe
      .add_option("target", *target,
                  "tcp:HOST:PORT, http://HOST/PATH, iscsi://HOST/IQN/LUN, nfs://HOST/PATH, smb://HOST or command:WORDS")
      .required();
}

}  // namespace

void add_commands(CommandLine& line) {
  arguments::Command drill = line.add_group(
      "drill",
      {.what = "practice failover: inject a fault, measure, undo it and report", .example = "hapair drill list"});
  add_plan(line, drill);
  add_run(line, drill);
  add_report(line, drill);
  add_schedule(line, drill);
  add_parts(line, drill);
}

}  // namespace hapair::drills
