#include <memory>

#include "agent/cli/answer.h"
#include "agent/cli/commands.h"
#include "agent/cli/definitions.h"

namespace hapair::cli {
namespace {

constexpr const char* kWait = "until it has ended; fails where it did not succeed";

// Of a command that forbids something.
Exit forbid(const Common& common, InhibitOptions inhibited, const std::string& what) {
  inhibited.what = what;
  if (!inhibited.reason.empty()) return inhibit(common, inhibited);
  return complain(common,
                  {Exit::usage, "give a reason with --reason TEXT: whoever finds it in force will want to know"});
}

// Whether the first argument of `disable` and `enable` is one of the two; said where it is not.
bool names_one(const Common& common, const std::string& what) {
  if (what == "takeover" || what == "giveback") return true;
  const std::string found = what.empty() ? std::string("nothing") : "\"" + what + "\"";
  complain(common, {Exit::usage, "found " + found + " to disable or enable; allowed: takeover, giveback"});
  return false;
}

void add_inhibiting(CommandLine& line) {
  const auto given = std::make_shared<InhibitOptions>();
  const auto with_reason = [given](arguments::Command command) {
    command.add_option("--reason", given->reason, "for whoever finds it in force; it is required").type_name("TEXT");
    command.add_option("--for", given->length, "how long: 30m, 2h, 1d (default: until it is ended)").type_name("TIME");
  };
  arguments::Command maintenance =
      line.add_group("maintenance", {.what = "leave everything as it is, on both nodes",
                                     .example = "hapair maintenance on --reason \"new controller\" --for 2h"});
  with_reason(line.add(
      "on",
      {.what = "this node does nothing by itself, and its partner leaves it alone",
       .example = "hapair maintenance on --reason \"new controller\" --for 2h"},
      [&line, given] { return forbid(line.common(), *given, "maintenance"); }, maintenance));
  line.add(
      "off", {.what = "it is watched and acted for again", .example = "hapair maintenance off"},
      [&line] { return allow(line.common(), "maintenance"); }, maintenance);
  const auto what = [given](arguments::Command command) {
    command.add_option("what", given->what, "takeover or giveback").type_name("takeover|giveback");
  };
  arguments::Command disable =
      line.add("disable",
               {.what = "this node takes nothing over, or gives nothing back, by itself",
                .example = "hapair disable giveback --reason \"not before the night\" --for 8h"},
               [&line, given] {
                 if (!names_one(line.common(), given->what)) return Exit::usage;
                 return forbid(line.common(), *given, given->what);
               });
  what(disable);
  with_reason(disable);
  what(line.add("enable", {.what = "it does so again", .example = "hapair enable giveback"}, [&line, given] {
    return names_one(line.common(), given->what) ? allow(line.common(), given->what) : Exit::usage;
  }));
}

}  // namespace

void add_acting(CommandLine& line) {
  const auto move = std::make_shared<MoveOptions>();
  arguments::Command takeover =
      line.add("takeover", {.what = "serve pools on this node", .example = "hapair takeover pool-b --wait"},
               [&line, move] { return take_over(line.common(), *move); });
  takeover.add_option("pools", move->pools, "which (default: every pool that is not served here)").type_name("POOL");
  takeover.add_flag("--force", move->force, "by a fence of the partner, though it may be well");
  takeover.add_flag("--ignore-vetoes", move->ignore_vetoes, "whatever the partner's veto programs say; it is recorded");
  takeover.add_flag("--wait", move->wait, kWait);
  arguments::Command giveback =
      line.add("giveback", {.what = "give pools back to the partner", .example = "hapair giveback --wait"},
               [&line, move] { return give_back(line.common(), *move); });
  giveback.add_option("pools", move->pools, "which (default: every pool of the partner that is served here)")
      .type_name("POOL");
  giveback.add_flag("--ignore-vetoes,--force", move->ignore_vetoes,
                    "whatever the pool's veto programs say; it is recorded");
  giveback.add_flag("--wait", move->wait, kWait);

  const auto partner = std::make_shared<std::string>();
  arguments::Command confirm =
      line.add("confirm-down",
               {.what = "say that the partner is down: its pools are taken without a fence",
                .example = "hapair confirm-down beta --wait"},
               [&line, partner, move] { return confirm_down(line.common(), *partner, move->wait); });
  confirm.add_option("partner", *partner, "its name, after its power was seen to be off")
      .type_name("PARTNER")
      .required();
  confirm.add_flag("--wait", move->wait, kWait);
  add_inhibiting(line);

  const auto certain = std::make_shared<bool>(false);
  line.add("reset-state",
           {.what = "discard an ownership record that cannot be read", .example = "hapair reset-state --yes"},
           [&line, certain] { return reset_state(line.common(), *certain); })
      .add_flag("--yes", *certain, "it is certain which node serves the pools");

  const auto phase = std::make_shared<std::string>();
  line.add("phase",
           {.what = "tell the CCM where the node stands on its way up or down",
            .example = "hapair phase storage-active",
            .endings = {{0, "done"},
                        {1, "refused: the node is further already"},
                        {2, "wrong usage"},
                        {3, "ccmd does not run on this node"},
                        {78, "the configuration is wrong"}}},
           [&line, phase] { return set_phase(line.common(), *phase); })
      .add_option("phase", *phase, "such as root or shutting-down")
      .type_name("early|root|awaiting-giveback|storage-starting|storage-active|storage-stopping|shutting-down")
      .required();
}

}  // namespace hapair::cli
