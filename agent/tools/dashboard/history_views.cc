#include "agent/tools/dashboard/history_views.h"

#include <algorithm>
#include <ranges>

#include "agent/base/os/text.h"
#include "agent/tools/history/availability.h"
#include "agent/tools/history/explanation.h"
#include "agent/tools/render/merged_history.h"
#include "ccm/base/join.h"

namespace hapair::dashboard {
namespace {

using cli::Json;
using history::v1::Query;

constexpr std::int64_t kUsPerSecond = 1'000'000;
constexpr std::uint32_t kUsualEvents = 50;
constexpr std::uint32_t kLongestPeriodS = 90 * 86400;

std::uint32_t count_in(const WebRequest& request, const char* name, std::uint32_t otherwise) {
  return parse_number<std::uint32_t>(request.parameter(name)).value_or(otherwise);
}

std::expected<cli::TimeRange, WebResponse> period_of(const WebRequest& request, std::int64_t now_us) {
  for (const char* name : {"last", "from", "to", "points", "count"}) {
    if (request.parameters.contains(name) && count_in(request, name, 0) == 0)
      return std::unexpected(refusal(400, std::string(name) + " must be a positive whole number"));
  }
  const std::int64_t to_us = request.parameters.contains("to") ? count_in(request, "to", 0) * kUsPerSecond : now_us;
  const std::int64_t from_us = request.parameters.contains("from")
                                   ? count_in(request, "from", 0) * kUsPerSecond
                                   : to_us - count_in(request, "last", kLongestPeriodS) * kUsPerSecond;
  if (from_us >= to_us) return std::unexpected(refusal(400, "the period must begin before it ends"));
  return cli::TimeRange{std::max<std::int64_t>(from_us, 0), to_us};
}

Query query_for(cli::TimeRange period) {
  Query query;
  query.set_from_wall_us(period.from_us);
  query.set_to_wall_us(period.to_us);
  return query;
}

std::expected<cli::PairHistory, WebResponse> read_nodes(const ViewRequest& request, const Query& query) {
  if (request.web.parameters.contains("alone")) {
    auto own = cli::read_history(request.contact, cli::AskedNode::own, query);
    if (!own) return std::unexpected(refusal(503, own.error().text));
    return cli::PairHistory{{std::move(*own)}, {"the partner's history is missing: it has not answered yet"}};
  }
  auto both = cli::read_pair_history(request.contact, query);
  if (!both) return std::unexpected(refusal(503, both.error().text));
  return std::move(*both);
}

// Keeps the last outage's period, and those after it.
void abridge(history::v1::PoolAvailability& pool) {
  pool.clear_outages();
  int first = pool.periods_size() - 1;
  while (first > 0 && pool.periods(first).state() != "outage") --first;
  pool.mutable_periods()->DeleteSubrange(0, std::max(first, 0));
}

// Reflection would take most of the view's time.
Json series_json(const history::v1::LinkSeries& series) {
  const auto list = [](const auto& numbers) { return Json::array_t(numbers.begin(), numbers.end()); };
  return {{"name", series.name()},
          {"step_s", series.step_s()},
          {"time_s", list(series.time_s())},
          {"mean_ns", list(series.mean_ns())},
          {"max_ns", list(series.max_ns())},
          {"lost", list(series.lost())},
          {"silence_ms", list(series.silence_ms())}};
}

Json events_json(const control::v1::RecordsReply& own, const control::v1::RecordsReply& partner) {
  Json events = Json::array();
  for (const cli::NodeEvent& event : cli::merge_events(own, partner)) {
    events.push_back(cli::json_of(event.record));
    events.back()["node"] = event.node;
  }
  return events;
}

// The event logs are in memory, so this also works for a node whose history does not.
WebResponse latest_events(const cli::Common& contact) {
  control::v1::Request request;
  request.mutable_records()->set_last(kUsualEvents);
  const auto own = cli::ask(contact, request);
  if (!own) return refusal(503, own.error().text);
  const auto theirs = cli::partner_events(contact, request.records());
  return json_response({{"events", events_json(own->records(), theirs.value_or(control::v1::RecordsReply()))},
                        {"problem", theirs ? "" : theirs.error().text}});
}

Json node_view(const std::string& node, const cli::OptionalStatus& status, const std::string& name) {
  if (!status) return {{"node", node}, {"status", nullptr}, {"problem", status.error()}};
  const auto pool = std::ranges::find(status->pools(), name, &control::v1::PoolStatus::name);
  if (pool == status->pools().end()) return {{"node", node}, {"status", nullptr}, {"problem", "it lacks this pool"}};
  return {{"node", node}, {"status", cli::json_of(*pool)}, {"problem", ""}};
}

}  // namespace

WebResponse availability_view(const ViewRequest& request) {
  const std::int64_t now_us = SystemClock().wall_us();
  const auto period = period_of(request.web, now_us);
  const auto stored = period ? read_nodes(request, cli::span_query(*period)) : std::unexpected(period.error());
  if (!stored) return stored.error();
  std::vector<std::string> names;
  for (const auto& pool : request.status.pools()) names.push_back(pool.name());
  history::v1::Availability record = cli::availability_of(stored->nodes, names, *period, now_us);
  record.mutable_problems()->Add(stored->problems.begin(), stored->problems.end());
  if (request.web.parameters.contains("brief")) std::ranges::for_each(*record.mutable_pools(), abridge);
  return json_response(cli::json_of(record));
}

WebResponse links_view(const ViewRequest& request) {
  const auto period = period_of(request.web, SystemClock().wall_us());
  if (!period) return period.error();
  Query query = query_for(*period);
  query.set_link_points(count_in(request.web, "points", 400));
  const auto stored = read_nodes(request, query);
  if (!stored) return stored.error();
  Json nodes = Json::array();
  for (const history::v1::NodeHistory& node : stored->nodes) {
    Json links = Json::array();
    for (const history::v1::LinkSeries& series : node.links()) links.push_back(series_json(series));
    nodes.push_back({{"node", node.node()}, {"links", std::move(links)}});
  }
  return json_response({{"from_wall_us", period->from_us},
                        {"to_wall_us", period->to_us},
                        {"nodes", std::move(nodes)},
                        {"problems", stored->problems}});
}

WebResponse events_view(const ViewRequest& request) {
  const WebRequest& web = request.web;
  if (web.parameters.empty()) return latest_events(request.contact);
  const auto period = period_of(web, SystemClock().wall_us());
  if (!period) return period.error();
  if (const std::string node = web.parameter("node");
      web.parameters.contains("node") && node != request.status.node() && node != request.status.partner())
    return refusal(400, "this pair has no such node");
  Query query = query_for(*period);
  history::v1::EventFilter& filter = *query.mutable_events();
  filter.set_last(count_in(web, "count", kUsualEvents));
  filter.set_text(web.parameter("text"));
  filter.set_pool(web.parameter("pool"));
  filter.set_problems(web.parameters.contains("problems"));
  auto stored = read_nodes(request, query);
  if (!stored) return stored.error();
  std::array<control::v1::RecordsReply, 2> logs;
  bool more = false;
  for (std::size_t i = 0; history::v1::NodeHistory & node : stored->nodes) {
    if (web.parameters.contains("node") && web.parameter("node") != node.node()) continue;
    more |= node.more_events();
    logs.at(i).set_node(node.node());
    logs.at(i++).mutable_records()->Swap(node.mutable_events());
  }
  return json_response(
      {{"events", events_json(logs[0], logs[1])}, {"more", more}, {"problem", joined(stored->problems, "; ")}});
}

WebResponse why_view(const ViewRequest& request, const std::string& decision) {
  const auto number = parse_number<std::uint64_t>(decision);
  if (number.value_or(0) == 0) return refusal(404, "a decision has a positive number");
  const bool partners =
      request.web.parameter("node") == request.status.partner() && request.web.parameters.contains("node");
  const auto found = cli::explain(request.contact, partners ? cli::AskedNode::partner : cli::AskedNode::own, *number);
  return found ? json_response(found->json()) : refusal(404, found.error().text);
}

WebResponse pool_view(const ViewRequest& request, const std::string& name) {
  control::v1::Request asked;
  asked.mutable_status()->set_clients(true);
  const cli::OptionalStatus own = cli::optional_status(request.contact, asked.status());
  if (!own) return refusal(503, own.error());
  const auto summary = std::ranges::find(own->health().pools(), name, &control::v1::PoolSummary::name);
  if (summary == own->health().pools().end()) return refusal(404, "this pair has no such pool");
  cli::OptionalStatus theirs = std::unexpected("it has not answered yet");
  if (!request.web.parameters.contains("alone")) {
    const auto reply = cli::ask_partner_daemon(request.contact, asked);
    theirs = reply ? cli::OptionalStatus(reply->status()) : std::unexpected(reply.error().text);
  }
  return json_response({{"pool", cli::json_of(*summary)},
                        {"nodes", {node_view(own->node(), own, name), node_view(own->partner(), theirs, name)}}});
}

}  // namespace hapair::dashboard
