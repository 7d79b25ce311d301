#include "agent/tools/cli/commands/outcome.h"

#include <fmt/core.h>
#include <unistd.h>

#include <cstdio>

#include "agent/core/model/health_level.h"
#include "agent/tools/render/answer.h"
#include "agent/tools/render/record_text.h"

namespace hapair::cli {
namespace {

// Longer than the default veto timeout, giveback.bound_ms and the first retries.
constexpr Duration kStandstill = std::chrono::seconds(20);

bool is_too_early(const control::v1::CommandReply& answer) {
  return !answer.accepted() && answer.reason().contains(agent::kStillChecking);
}

std::expected<Outcome, Failure> follow_decision(const Common& common, std::uint64_t decision, DecisionWatch& watch) {
  auto client = connect(common);
  if (!client) return std::unexpected(client.error());
  control::v1::Request request;
  request.mutable_follow()->mutable_filter()->set_decision(decision);
  const auto first = client->ask(request);
  if (!first) return std::unexpected(first.error());
  const auto take = [&, style = style_of_terminal()](const control::v1::RecordEntry& record) {
    if (!common.json) print(event_line(record, style));
    watch.add(record);
  };
  for (const auto& record : first->records().records()) take(record);
  while (true) {
    if (const Judgement outcome = watch.outcome()) return *outcome;
    const auto record = client->next_followed();
    if (!record) return std::unexpected(record.error());
    take(*record);
  }
}

}  // namespace

Exit run_command(const Common& common, const control::v1::Request& request, const Wait& wait) {
  constexpr int kTriesWhileChecking = 60;
  auto reply = ask(common, request);
  for (int tries = 1; tries < kTriesWhileChecking && reply && is_too_early(reply->command()); ++tries) {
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
  const auto outcome = wait(common, answer.decision());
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
  return [goal](const Common& common, std::uint64_t decision) -> std::expected<Outcome, Failure> {
    if (decision == 0) return Outcome{true, "nothing had to move"};
    DecisionWatch watch(goal);
    auto outcome = follow_decision(common, decision, watch);
    if (!outcome || !outcome->succeeded || goal == DecisionWatch::Goal::served_here) return outcome;
    return poll_until(common, [&](const control::v1::StatusReply& status) {
      // A hapaird of the first release reports neither health nor the pool's state on the partner.
      return status.has_health() ? judge_served(status, watch.pools(), status.partner())
                                 : find_returned(status, watch.pools()).value_or(*outcome);
    });
  };
}

std::expected<Outcome, Failure> poll_until(const Common& common, const Judge& judge, const Ask& asker) {
  control::v1::Request request;
  request.mutable_status();
  const SystemClock clock;
  for (Instant moved_at = clock.now();; ::usleep(50'000)) {
    const auto reply = asker(common, request);
    if (!reply) return std::unexpected(reply.error());
    if (const Judgement outcome = judge(reply->status()); outcome && is_final(reply->status(), *outcome))
      return *outcome;
    if (anything_moves(reply->status())) moved_at = clock.now();
    if (clock.now() - moved_at > kStandstill)
      return Outcome{false, "nothing is moving: " + summary_of(reply->status()) +
                                ". For the reason, see hapair health and hapair events --both"};
  }
}

}  // namespace hapair::cli
