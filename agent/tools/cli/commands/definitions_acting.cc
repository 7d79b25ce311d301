#include <memory>

#include "agent/tools/cli/commands/commands.h"
#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/render/answer.h"

namespace hapair::cli {
namespace {

constexpr const char* kWait = "wait for the operation to finish, and fail if it does not succeed";
constexpr const char* kMoveReason = "the reason, shown in hapair why";

Exit forbid(const Common& common, InhibitOptions inhibited, const std::string& what) {
  inhibited.what = what;
  if (!inhibited.hold.reason.empty()) return inhibit(common, inhibited);
  return complain(common, {Exit::usage, "--reason TEXT is required; the reason is shown in hapair status"});
}

// Checks the first argument of `disable` and `enable`, and prints an error if it is invalid.
bool names_one(const Common& common, const std::string& what) {
  if (what == "takeover" || what == "giveback") return true;
  const std::string found = what.empty() ? std::string("nothing") : "\"" + what + "\"";
  complain(common, {Exit::usage, "found " + found + " to disable or enable; allowed: takeover, giveback"});
  return false;
}

void add_inhibiting(CommandLine& line) {
  const auto given = std::make_shared<InhibitOptions>();
  const auto with_reason = [given](arguments::Command command) { given->hold.add_to(command, true); };
  arguments::Command maintenance =
      line.add_group("maintenance", {.what = "suspend or resume automatic failover and resource monitoring",
                                     .example = "hapair maintenance on --reason \"new controller\" --for 2h"});
  with_reason(line.add(
      "on",
      {.what = "stop managing this node's resources; the partner will not take over if it fails",
       .example = "hapair maintenance on --reason \"new controller\" --for 2h"},
      [&line, given] { return forbid(line.common(), *given, "maintenance"); }, maintenance));
  line.add(
      "off", {.what = "resume automatic failover and resource monitoring", .example = "hapair maintenance off"},
      [&line] { return allow(line.common(), "maintenance"); }, maintenance);
  const auto what = [given](arguments::Command command) {
    command.add_option("what", given->what, "takeover or giveback").type_name("takeover|giveback");
  };
  arguments::Command disable = line.add("disable",
                                        {.what = "disable automatic takeover or giveback on this node",
                                         .example = "hapair disable giveback --reason \"wait until tonight\" --for 8h"},
                                        [&line, given] {
                                          if (!names_one(line.common(), given->what)) return Exit::usage;
                                          return forbid(line.common(), *given, given->what);
                                        });
  what(disable);
  with_reason(disable);
  what(line.add("enable", {.what = "re-enable automatic takeover or giveback", .example = "hapair enable giveback"},
                [&line, given] {
                  return names_one(line.common(), given->what) ? allow(line.common(), given->what) : Exit::usage;
                }));
}

}  // namespace

void add_acting(CommandLine& line) {
  const auto move = std::make_shared<MoveOptions>();
  arguments::Command takeover =
      line.add("takeover", {.what = "move pools to this node", .example = "hapair takeover pool-b --wait"},
               [&line, move] { return take_over(line.common(), *move); });
  takeover.add_option("pools", move->pools, "the pools to move (default: all that are not served here)")
      .type_name("POOL");
  takeover.add_flag("--force", move->force, "fence the partner, even if it is healthy");
  takeover.add_flag("--ignore-vetoes", move->ignore_vetoes,
                    "override the partner's veto checks, a configuration mismatch and this node's readiness checks");
  takeover.add_option("--reason", move->reason, kMoveReason).type_name("TEXT");
  takeover.add_flag("--wait", move->wait, kWait);
  arguments::Command giveback =
      line.add("giveback", {.what = "move pools to the partner", .example = "hapair giveback --wait"},
               [&line, move] { return give_back(line.common(), *move); });
  giveback.add_option("pools", move->pools, "the pools to move (default: the partner's pools that are served here)")
      .type_name("POOL");
  giveback.add_flag("--ignore-vetoes,--force", move->ignore_vetoes,
                    "override the pool's veto checks, a configuration mismatch and the partner's readiness checks");
  giveback.add_option("--reason", move->reason, kMoveReason).type_name("TEXT");
  giveback.add_flag("--wait", move->wait, kWait);

  const auto partner = std::make_shared<std::string>();
  arguments::Command confirm =
      line.add("confirm-down",
               {.what = "confirm that the partner is powered off, and take over without fencing",
                .example = "hapair confirm-down beta --wait"},
               [&line, partner, move] { return confirm_down(line.common(), *partner, *move); });
  confirm.add_option("partner", *partner, "the partner's name; verify first that it is powered off")
      .type_name("PARTNER")
      .required();
  confirm.add_flag("--force", move->force, "ignore unauthenticated or frozen answers from the partner's address");
  confirm.add_flag("--wait", move->wait, kWait);
  add_inhibiting(line);

  const auto certain = std::make_shared<bool>(false);
  line.add("reset-state", {.what = "discard an unreadable ownership record", .example = "hapair reset-state --yes"},
           [&line, certain] { return reset_state(line.common(), *certain); })
      .add_flag("--yes", *certain, "confirm that you know which node serves the pools");
}

void add_phase(CommandLine& line) {
  const auto phase = std::make_shared<std::string>();
  line.add("phase",
           {.what = "report this node's boot or shutdown phase to ccmd",
            .example = "hapair phase storage-active",
            .endings = {{0, "success"},
                        {1, "refused: the node is already in a later phase"},
                        {2, "usage error"},
                        {3, "ccmd is not running on this node"},
                        {78, "configuration error"}}},
           [&line, phase] { return set_phase(line.common(), *phase); })
      .add_option("phase", *phase, "the phase, such as root or shutting-down")
      .type_name("early|root|awaiting-giveback|storage-starting|storage-active|storage-stopping|shutting-down")
      .required();
}

}  // namespace hapair::cli
