#include <memory>

#include "agent/tools/cli/commands/commands.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/cli/commands/history_commands.h"
#include "agent/tools/cli/rails/rails_test_command.h"
#include "agent/tools/render/answer.h"
#include "agent/tools/render/fsm_text.h"

namespace hapair::cli {
namespace {

void add_records(CommandLine& line) {
  const auto decision = std::make_shared<std::uint64_t>(0);
  arguments::Command why =
      line.add("why", {.what = "explain a decision as a timeline of both nodes' actions", .example = "hapair why 12"},
               [&line, decision] { return show_why(line.common(), *decision); });
  why.add_option("decision", *decision, "the decision number (default: the latest that was not a refused command)")
      .type_name("NUMBER");

  const auto events = std::make_shared<EventsOptions>();
  arguments::Command command =
      line.add("events", {.what = "show the event log", .example = "hapair events --follow --pool pool-a"},
               [&line, events] { return show_events(line.common(), *events); });
  command.add_flag("--follow,-f", events->follow, "keep printing new events");
  command.add_flag("--both", events->both, "merge the partner's events, if it is reachable");
  command.add_option("--last", events->last, "show at most this many of the newest events (default: 50)")
      .type_name("NUMBER");
  command.add_option("--since", events->since, "show only events newer than this, such as 30s, 10m, 2h, 1d or 14:30")
      .type_name("TIME");
  command.add_option("--decision", events->decision, "show only this decision's events").type_name("NUMBER");
  command.add_option("--pool", events->pool, "show only this pool's events").type_name("POOL");
}

Exit run_rails(const Common& common, const std::string& action) {
  if (action.empty()) return show_rails(common);
  if (action == "test") return test_rails(common);
  return complain(common, {Exit::usage, "found \"" + action + "\"; allowed: test"});
}

void add_rails(CommandLine& line) {
  const auto action = std::make_shared<std::string>();
  line.add("rails",
           {.what = "show each link's state, round-trip times and errors, or test the rails",
            .example = "hapair rails test",
            .notes = "The test checks each rail's device, handshake, latency and MTU for three seconds, and names a\n"
                     "remedy for each failure. It changes nothing, and exits with 1 if a rail fails."},
           [&line, action] { return run_rails(line.common(), *action); })
      .add_option("action", *action, "run the acceptance test")
      .type_name("test");
}

Exit show_fsm(const Common& common, const std::string& format) {
  if (format != "text" && format != "dot" && format != "mermaid") {
    return complain(common, {Exit::usage, "--format: found \"" + format + "\"; allowed: text, dot, mermaid"});
  }
  if (common.json) {
    print_json(fsm_json());
  } else {
    print(format == "dot" ? fsm_dot() : format == "mermaid" ? fsm_mermaid() : fsm_text(style_of_terminal()));
  }
  return Exit::ok;
}

}  // namespace

void add_status_commands(CommandLine& line) {
  const auto verbose = std::make_shared<bool>(false);
  line.add("status", {.what = "show the health, the nodes, the pools and what to do", .example = "hapair status"},
           [&line, verbose] { return show_status(line.common(), *verbose); })
      .add_flag("--verbose,-v", *verbose, "show this node's view in full, with links, timeouts and counters");
  add_rails(line);
  line.add("clients",
           {.what = "show the local CCM consumers on both nodes, with heartbeats, I/O and ports",
            .example = "hapair clients",
            .endings = {{0, "success"},
                        {1, "refused or failed"},
                        {2, "usage error"},
                        {3, "ccmd is not running on this node"},
                        {78, "configuration error"}}},
           [&line] { return show_clients(line.common()); });
  line.add("top",
           {.what = "show pools, links and recent events live; press q to quit",
            .example = "hapair top",
            .endings = {{0, "quit with q or Ctrl-C"},
                        {1, "failed"},
                        {2, "usage error, or no terminal"},
                        {3, "hapaird is not running on this node"},
                        {78, "configuration error"}},
            .json = false},
           [&line] { return show_top(line.common()); });
  line.add("fleet", {.what = "show every pair in the Corosync group (needs corosync.fleet)", .example = "hapair fleet"},
           [&line] { return show_fleet(line.common()); });
  add_records(line);
}

void add_fsm(CommandLine& line) {
  const auto format = std::make_shared<std::string>("text");
  line.add("fsm",
           {.what = "print the pool state machine",
            .example = "hapair fsm --format dot | dot -Tsvg -o fsm.svg",
            .endings = {{0, "success"}, {2, "usage error"}}},
           [&line, format] { return show_fsm(line.common(), *format); })
      .add_option("--format", *format, "print a table, or a diagram for Graphviz or Mermaid")
      .type_name("text|dot|mermaid")
      .show_default();
}

}  // namespace hapair::cli
