#include <memory>

#include "agent/cli/answer.h"
#include "agent/cli/clients_command.h"
#include "agent/cli/commands.h"
#include "agent/cli/definitions.h"
#include "agent/cli/fsm_text.h"
#include "agent/cli/top_command.h"

namespace hapair::cli {
namespace {

void add_records(CommandLine& line) {
  const auto decision = std::make_shared<std::uint64_t>(0);
  arguments::Command why =
      line.add("why",
               {.what = "a decision as a timeline: what was observed, what was done, how long it took",
                .example = "hapair why 12"},
               [&line, decision] { return show_why(line.common(), *decision); });
  why.add_option("decision", *decision, "its number (default: the last one that mattered)").type_name("NUMBER");

  const auto events = std::make_shared<EventsOptions>();
  arguments::Command command =
      line.add("events", {.what = "the node's records, one a line", .example = "hapair events --follow --pool pool-a"},
               [&line, events] { return show_events(line.common(), *events); });
  command.add_flag("--follow,-f", events->follow, "go on with what comes");
  command.add_option("--last", events->last, "at most so many, the newest (default: 50)").type_name("NUMBER");
  command.add_option("--since", events->since, "not older than 30s, 10m, 2h, 1d").type_name("TIME");
  command.add_option("--decision", events->decision, "of this decision").type_name("NUMBER");
  command.add_option("--pool", events->pool, "about this pool").type_name("POOL");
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

void add_looking(CommandLine& line) {
  line.add("status", {.what = "how this node, its partner and their pools stand", .example = "hapair status"},
           [&line] { return show_status(line.common()); });
  line.add("rails", {.what = "each interconnect: its state, round-trip times and errors", .example = "hapair rails"},
           [&line] { return show_rails(line.common()); });
  line.add("clients",
           {.what = "who is registered with the CCMs of both nodes: beats, limits, work and ports",
            .example = "hapair clients",
            .endings = {{0, "done"},
                        {1, "refused or failed"},
                        {2, "wrong usage"},
                        {3, "ccmd does not run on this node"},
                        {78, "the configuration is wrong"}}},
           [&line] { return show_clients(line.common()); });
  line.add("top",
           {.what = "live: pools, rails, suspicion and the last records; q ends it",
            .example = "hapair top",
            .endings = {{0, "ended by q or Ctrl-C"},
                        {1, "failed"},
                        {2, "wrong usage, or there is no terminal"},
                        {3, "hapaird does not run on this node"},
                        {78, "the configuration is wrong"}},
            .json = false},
           [&line] { return show_top(line.common()); });
  line.add("fleet",
           {.what = "every pair of the Corosync group (corosync.fleet), as its nodes tell", .example = "hapair fleet"},
           [&line] { return show_fleet(line.common()); });
  add_records(line);

  const auto format = std::make_shared<std::string>("text");
  line.add("fsm",
           {.what = "every way from one state of a pool to another, as the agent decides it",
            .example = "hapair fsm --format dot | dot -Tsvg -o fsm.svg",
            .endings = {{0, "done"}, {2, "wrong usage"}}},
           [&line, format] { return show_fsm(line.common(), *format); })
      .add_option("--format", *format, "a table, or a diagram for Graphviz or Mermaid")
      .type_name("text|dot|mermaid")
      .show_default();
}

}  // namespace hapair::cli
