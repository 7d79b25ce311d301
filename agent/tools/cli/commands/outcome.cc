#include "agent/tools/cli/commands/outcome.h"

#include <fmt/core.h>
#include <unistd.h>

#include <cstdio>

#include "agent/tools/cli/commands/progress_watch.h"
#include "agent/tools/render/answer.h"
#include "agent/tools/render/record_text.h"

namespace hapair::cli {
namespace {

// Prints the events of the decision that `watch` has not seen.
std::expected<void, Failure> read_events(const Common& common, std::uint64_t decision, DecisionWatch& watch) {
  control::v1::Request request;
  request.mutable_records()->set_decision(decision);
  const auto reply = ask(common, request);
  if (!reply) return std::unexpected(reply.error());
  for (const control::v1::RecordEntry& record : reply->records().records()) {
    if (watch.add(record) && !common.json) print(event_line(record, style_of_terminal()));
  }
  std::fflush(stdout);
  return {};
}

}  // namespace

Exit run_command(const Common& common, const control::v1::Request& request, const Wait& wait) {
  constexpr int kTriesWhileChecking = 60;
  auto reply = ask(common, request);
  for (int tries = 1; tries < kTriesWhileChecking && reply && reply->command().retry(); ++tries) {
    ::sleep(1);
    reply = ask(common, request);
  }
  return reply ? report_command(common, reply->command(), wait) : complain(common, reply.error());
}

Exit report_command(const Common& common, const control::v1::CommandReply& answer, const Wait& wait) {
  Json json{{"accepted", answer.accepted()}, {"reason", answer.reason()}, {"decision", answer.decision()}};
  if (!answer.accepted()) {
    if (common.json) print_json(json);
    print_error("hapair: refused: " + answer.reason());
    return Exit::failed;
  }
  if (!common.json) {
    print(answer.reason().empty() ? "accepted" : answer.reason());
    print(answer.decision() == 0 ? "\n" : fmt::format(" (decision {0}; hapair why {0})\n", answer.decision()));
    std::fflush(stdout);
  }
  if (!wait) {
    if (common.json) print_json(json);
    return Exit::ok;
  }
  const auto outcome = wait(common, answer);
  if (!outcome) return complain(common, outcome.error());
  json["succeeded"] = outcome->succeeded;
  json["outcome"] = outcome->text;
  if (common.json) {
    print_json(json);
  } else {
    print(outcome->text + "\n");
  }
  return outcome->succeeded ? Exit::ok : Exit::failed;
}

Wait wait_for_move(DecisionWatch::Goal goal) {
  return [goal](const Common& common, const control::v1::CommandReply& answer) -> std::expected<Outcome, Failure> {
    if (answer.decision() == 0) return Outcome{true, "nothing had to move"};
    DecisionWatch watch(goal, {answer.pools().begin(), answer.pools().end()});
    auto outcome = poll_until(common, [&](const control::v1::StatusReply& status) -> Judgement {
      if (const auto read = read_events(common, answer.decision(), watch); !read)
        return Outcome{false, read.error().text};
      watch.add(status);
      return watch.outcome();
    });
    if (!outcome || !outcome->succeeded || goal == DecisionWatch::Goal::served_here) return outcome;
    return poll_until(common, [&](const control::v1::StatusReply& status) {
      return judge_served(status, watch.pools(), status.partner());
    });
  };
}

std::expected<Outcome, Failure> poll_until(const Common& common, const Judge& judge, const Ask& asker, Duration delay) {
  control::v1::Request request;
  request.mutable_status();
  const SystemClock clock;
  for (ProgressWatch progress(clock.now() + delay);; ::usleep(50'000)) {
    const auto reply = asker(common, request);
    if (!reply) return std::unexpected(reply.error());
    if (const Judgement outcome = judge(reply->status()); outcome && is_final(reply->status(), *outcome))
      return *outcome;
    if (!progress.keep_waiting(clock.now(), reply->status()))
      return Outcome{false, "nothing is moving: " + summary_of(reply->status()) +
                                ". For the reason, see hapair health and hapair events --both"};
  }
}

}  // namespace hapair::cli
