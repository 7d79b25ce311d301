#include "agent/tools/cli/commands/history_commands.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdio>

#include "agent/tools/client/length.h"
#include "agent/tools/history/explanation.h"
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
  const auto found = explain(common, AskedNode::own, decision);
  if (!found) return complain(common, found.error());
  if (common.json) {
    print_json(found->json());
    return Exit::ok;
  }
  const Style style = style_of_terminal();
  print(why_text(found->records, found->decision, style, found->related) +
        preconditions_text(otherwise(records_of(found->records, found->decision), found->arbiter), style));
  print_other_decisions(decisions_in(found->records), found->decision);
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
