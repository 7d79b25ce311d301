#include "agent/tools/cli/commands/history_commands.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdio>

#include "agent/tools/client/length.h"
#include "agent/tools/render/answer.h"
#include "agent/tools/render/merged_history.h"
#include "agent/tools/render/otherwise.h"
#include "agent/tools/render/record_text.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

using control::v1::RecordsReply;
using control::v1::RecordsRequest;

constexpr std::uint32_t kEventsShown = 50;

// Filters by time on this node, after converting the partner's times, because its clock may differ.
std::expected<RecordsReply, Failure> partner_events(const Common& common, const RecordsRequest& filter) {
  control::v1::Request request;
  *request.mutable_records() = filter;
  request.mutable_records()->clear_since_wall_us();
  const std::int64_t asked_us = SystemClock().wall_us();
  auto reply = ask_partner_daemon(common, request);
  if (!reply) return std::unexpected(reply.error());
  RecordsReply& records = *reply->mutable_records();
  align_clock(records, asked_us, SystemClock().wall_us());
  auto& all = *records.mutable_records();
  all.erase(all.begin(), std::ranges::find_if(all, [&filter](const auto& record) {
              return record.wall_us() >= filter.since_wall_us();
            }));
  return std::move(records);
}

void print_record(const Common& common, const control::v1::RecordEntry& record, const Style& style) {
  print(common.json ? line_of(json_of(record)) : event_line(record, style));
}

void print_both(const Common& common, const RecordsReply& own, const RecordsRequest& filter) {
  const auto partner = partner_events(common, filter);
  if (!partner) print_error("hapair: showing only this node's events: " + partner.error().text);
  const std::vector<NodeEvent> events = merge_events(own, partner.value_or(RecordsReply()));
  const std::size_t columns = std::max(own.node().size(), partner ? partner->node().size() : 0);
  const std::size_t first =
      filter.last() == 0 ? 0 : events.size() - std::min<std::size_t>(events.size(), filter.last());
  const Style style = style_of_terminal();
  for (std::size_t i = first; i < events.size(); ++i) {
    Json json = json_of(events[i].record);
    json["node"] = events[i].node;
    print(common.json ? line_of(json) : node_event_line(events[i], columns, style));
  }
}

void print_other_decisions(const std::vector<std::uint64_t>& decisions, std::uint64_t shown_decision) {
  constexpr std::size_t kOthersShown = 8;
  std::string others;
  std::size_t shown = 0;
  for (const std::uint64_t other : decisions) {
    if (other != shown_decision && shown++ < kOthersShown) append_item(others, std::to_string(other));
  }
  if (!others.empty()) print(fmt::format("Other decisions, newest first: {} (hapair why N)\n", others));
}

}  // namespace

Exit show_why(const Common& common, std::uint64_t decision) {
  control::v1::Request request;
  request.mutable_records();
  const auto reply = ask(common, request);
  if (!reply) return complain(common, reply.error());
  const RecordsReply& records = reply->records();
  const auto decisions = decisions_in(records);
  if (decision == 0) decision = default_decision(records);
  const auto chosen = records_of(records, decision);
  if (chosen.empty()) {
    const std::string which = decision == 0 ? "the event log has no decisions yet"
                                            : fmt::format("decision {} is not in the event log", decision);
    return complain(common, {Exit::failed, which + "; hapair events lists what is kept"});
  }
  const OptionalStatus agent = optional_status(common);
  const std::string arbiter = agent ? agent->arbiter() : "";
  const RecordsReply partner = related_events(chosen, partner_events(common, {}).value_or(RecordsReply()));
  if (common.json) {
    Json json = why_json(records, decision, arbiter);
    Json& theirs = json["partner_records"] = Json::array();
    for (const auto& record : partner.records()) theirs.push_back(json_of(record));
    print_json(json);
    return Exit::ok;
  }
  const Style style = style_of_terminal();
  print(why_text(records, decision, style, partner) + preconditions_text(otherwise(chosen, arbiter), style));
  print_other_decisions(decisions, decision);
  return Exit::ok;
}

Exit show_events(const Common& common, const EventsOptions& options) {
  if (options.both && (options.follow || options.decision != 0))
    return complain(
        common, {Exit::usage,
                 "--both cannot be combined with --follow or --decision; hapair why shows a decision on both nodes"});
  RecordsRequest filter;
  const bool chosen = !options.since.empty() || options.decision != 0;
  filter.set_last(options.last != 0 ? options.last : chosen ? 0 : kEventsShown);
  filter.set_decision(options.decision);
  filter.set_pool(options.pool);
  if (!options.since.empty()) {
    const auto since_us = parse_since_us(options.since, SystemClock().wall_us());
    if (!since_us) {
      return complain(
          common, {Exit::usage,
                   "--since: found \"" + options.since +
                       "\"; allowed: a number with s, m, h or d, such as 30s, 10m, 2h, 1d, or a time such as 14:30"});
    }
    filter.set_since_wall_us(*since_us);
  }
  auto client = connect(common);
  if (!client) return complain(common, client.error());
  control::v1::Request request;
  *(options.follow ? request.mutable_follow()->mutable_filter() : request.mutable_records()) = filter;
  const auto reply = client->ask(request);
  if (!reply) return complain(common, reply.error());
  if (options.both) {
    print_both(common, reply->records(), filter);
    return Exit::ok;
  }
  const Style style = style_of_terminal();
  for (const auto& record : reply->records().records()) print_record(common, record, style);
  if (reply->records().records().empty() && !options.follow) print_error("hapair: no matching events");
  while (options.follow) {
    std::fflush(stdout);
    const auto record = client->next_followed();
    if (!record) return complain(common, record.error());
    print_record(common, *record, style);
  }
  return Exit::ok;
}

}  // namespace hapair::cli
