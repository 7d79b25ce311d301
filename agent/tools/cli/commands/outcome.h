// Sends a command, prints the answer, and with `--wait` its outcome.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>

#include "agent/tools/cli/commands/decision_watch.h"
#include "agent/tools/cli/commands/goals.h"
#include "agent/tools/client/contact.h"

namespace hapair::cli {

using Ask = std::function<std::expected<control::v1::Reply, Failure>(const Common&, const control::v1::Request&)>;
// Waits for the outcome of a command that hapaird has accepted.
using Wait = std::function<std::expected<Outcome, Failure>(const Common&, const control::v1::CommandReply&)>;
using Judge = std::function<Judgement(const control::v1::StatusReply&)>;

Exit run_command(const Common& common, const control::v1::Request& request, const Wait& wait = {});
Exit report_command(const Common& common, const control::v1::CommandReply& answer, const Wait& wait);

// Shows the decision's events until the command's pools are served by the node that they move to.
Wait wait_for_move(DecisionWatch::Goal goal);
// Asks for the status until `judge` decides, or nothing has moved for a while. Nothing need move during `delay`.
std::expected<Outcome, Failure> poll_until(const Common& common, const Judge& judge, const Ask& asker = ask,
                                           Duration delay = {});

}  // namespace hapair::cli
