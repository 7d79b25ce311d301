#include "agent/drills/commands.h"

#include <memory>
#include <string>
#include <utility>

#include "agent/drills/drill_run.h"
#include "agent/drills/guardian.h"
#include "agent/drills/probe.h"
#include "agent/drills/schedule.h"

namespace hapair::drills {
namespace {

using cli::CommandLine;
using cli::Ending;

const std::vector<Ending> kEndings{{0, "done"},
                                   {1, "refused or failed"},
                                   {2, "wrong usage"},
                                   {3, "hapaird does not run on this node"},
                                   {78, "the configuration is wrong"}};

void add_plan(CommandLine& line, arguments::Command drill) {
  line.add(
      "list", {.what = "the faults that there are", .example = "hapair drill list", .endings = kEndings},
      [&line] { return drills::list(line.common()); }, drill);
  const auto fault = std::make_shared<std::string>();
  line.add(
          "plan",
          {.what = "what one needs, what must follow, how it is undone; nothing is done",
           .example = "hapair drill plan power-off",
           .endings = {{0, "it could be run now"},
                       {1, "something is missing"},
                       {2, "wrong usage"},
                       {78, "the configuration is wrong"}}},
          [&line, fault] { return drills::plan(line.common(), *fault); }, drill)
      .add_option("fault", *fault, "which of `hapair drill list`")
      .type_name("FAULT")
      .required();
}

void add_run(CommandLine& line, arguments::Command drill) {
  const auto options = std::make_shared<RunOptions>();
  arguments::Command run = line.add(
      "run",
      {.what = "make a fault, measure what comes of it, undo it, and write the report",
       .example = "hapair drill run planned --probe tcp:10.0.0.102:2049",
       .endings = {{0, "all came as expected"},
                   {1, "refused, or not all came as expected"},
                   {2, "wrong usage"},
                   {3, "hapaird does not run on this node"},
                   {78, "the configuration is wrong"}}},
      [&line, options] { return drills::run(line.common(), *options); }, drill);
  run.add_option("fault", options->fault, "which of `hapair drill list`").type_name("FAULT").required();
  run.add_option("--yes", options->yes, "the pair's name, instead of typing it").type_name("PAIR");
  run.add_option("--for", options->length, "how long the fault lasts, such as 5s (default: as the catalogue says)")
      .type_name("TIME");
  run.add_option("--probe", options->probe,
                 "what a client asks for meanwhile: tcp:HOST:PORT, http://HOST/PATH, iscsi://HOST/IQN/LUN, "
                 "command:WORDS or none (default: drills.probe of the configuration)")
      .type_name("SERVICE");
  run.add_option("--probe-at", options->probe_at,
                 "where that client is, such as \"/usr/bin/ssh client\" (default: here)")
      .type_name("COMMAND");
  run.add_option("--patience", options->patience, "how long the pair may take to be protected again")
      .type_name("TIME")
      .show_default();
}

void add_report(CommandLine& line, arguments::Command drill) {
  const auto options = std::make_shared<ReportOptions>();
  arguments::Command report = line.add(
      "report", {.what = "how a drill went", .example = "hapair drill report --format html", .endings = kEndings},
      [&line, options] { return drills::report(line.common(), *options); }, drill);
  report.add_option("drill", options->drill, "its number (default: the last one)").type_name("NUMBER");
  report.add_option("--format", options->format, "text, json, junit or html")
      .type_name("text|json|junit|html")
      .one_of({"text", "json", "junit", "html"});
  report.add_flag("--all", options->all, "those that there are, a line each");
}

void add_schedule(CommandLine& line, arguments::Command drill) {
  const auto options = std::make_shared<ScheduleOptions>();
  arguments::Command schedule = line.add(
      "schedule",
      {.what = "have drills run by a systemd timer, one after the other",
       .example = "hapair drill schedule agent-kill planned --on \"Sun 03:00\"",
       .endings = kEndings,
       .json = false},
      [&line, options] { return drills::schedule(line.common(), *options); }, drill);
  schedule.add_option("faults", options->faults, "which of `hapair drill list`").type_name("FAULT");
  schedule.add_option("--on", options->when, "when, as systemd.time(7) has it, such as \"Sun 03:00\"")
      .type_name("TIME");
  schedule.add_flag("--show", options->show, "print the units and install nothing");
  schedule.add_flag("--remove", options->remove, "no more");
}

// What `run` starts here and on the partner. Nobody is told of them.
void add_parts(CommandLine& line, arguments::Command drill) {
  const auto options = std::make_shared<InjectOptions>();
  arguments::Command inject = line.add(
      "inject", {.what = "one fault, under a dead-man timer", .example = "hapair drill run", .endings = kEndings},
      [&line, options] { return drills::inject(line.common(), *options); }, drill);
  inject.hide();
  inject.add_option("fault", options->fault, "which").required();
  inject.add_option("--drill", options->drill, "its number").required();
  inject.add_option("--from", options->from, "the node that drills").required();
  inject.add_option("--for-ms", options->for_ms, "then it is undone").required().range(1, 3'600'000);
  inject.add_flag("--observer", options->observer, "this is the node that drills");
  inject.add_option("--lock-fd", options->lock_fd, "it has the node's lock already");
  const auto target = std::make_shared<std::string>();
  arguments::Command probe = line.add(
      "probe", {.what = "asks for a service until its input ends", .example = "hapair drill run", .endings = kEndings},
      [&line, target] { return drills::probe(line.common(), *target); }, drill);
  probe.hide();
  probe.add_option("target", *target, "tcp:HOST:PORT, http://HOST/PATH, iscsi://HOST/IQN/LUN or command:WORDS")
      .required();
}

}  // namespace

void add_commands(CommandLine& line) {
  arguments::Command drill = line.add_group(
      "drill", {.what = "practise a failover: make a fault, measure, undo it, report", .example = "hapair drill list"});
  add_plan(line, drill);
  add_run(line, drill);
  add_report(line, drill);
  add_schedule(line, drill);
  add_parts(line, drill);
}

}  // namespace hapair::drills
