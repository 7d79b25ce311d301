#include "agent/tools/history/explanation.h"

#include <fmt/core.h>

#include <algorithm>
#include <limits>

#include "agent/tools/render/merged_history.h"
#include "agent/tools/render/otherwise.h"
#include "agent/tools/render/record_text.h"

namespace hapair::cli {
namespace {

using control::v1::RecordsReply;

std::expected<RecordsReply, Failure> event_log(const Common& common, AskedNode node) {
  if (node == AskedNode::partner) return partner_events(common, {});
  control::v1::Request request;
  request.mutable_records();
  auto reply = ask(common, request);
  if (!reply) return std::unexpected(reply.error());
  return std::move(*reply->mutable_records());
}

// Empty if the history cannot be read.
RecordsReply stored_events(const Common& common, AskedNode node, const history::v1::Query& query) {
  auto stored = read_history(common, node, query).value_or(history::v1::NodeHistory());
  RecordsReply records;
  records.set_node(stored.node());
  records.mutable_records()->Swap(stored.mutable_events());
  return records;
}

history::v1::Query events_around(std::int64_t first_us, std::int64_t last_us) {
  constexpr std::int64_t kMarginUs = 300'000'000;  // as far as records_of() looks
  history::v1::Query query;
  query.set_from_wall_us(first_us - kMarginUs);
  query.set_to_wall_us(last_us + kMarginUs);
  query.mutable_events();
  return query;
}

RecordsReply stored_decision(const Common& common, AskedNode node, std::uint64_t decision) {
  history::v1::Query query;
  query.set_to_wall_us(std::numeric_limits<std::int64_t>::max());
  query.mutable_events()->set_decision(decision);
  RecordsReply own = stored_events(common, node, query);
  if (own.records().empty()) return own;
  // The numbers begin again if the event log is lost, so only the newest boot counts.
  const control::v1::RecordEntry& last = *own.records().rbegin();
  const auto first = std::ranges::find(own.records(), last.boot_id(), &control::v1::RecordEntry::boot_id);
  RecordsReply around = stored_events(common, node, events_around(first->wall_us(), last.wall_us()));
  const bool whole = !around.records().empty() && around.records(0).wall_us() <= first->wall_us();
  return whole ? around : own;
}

}  // namespace

// Filters by time on this node, after converting the partner's times, because its clock may differ.
std::expected<RecordsReply, Failure> partner_events(const Common& common, const control::v1::RecordsRequest& filter) {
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

std::expected<Explanation, Failure> explain(const Common& common, AskedNode node, std::uint64_t decision) {
  auto log = event_log(common, node);
  if (!log) return std::unexpected(log.error());
  Explanation found{decision == 0 ? default_decision(*log) : decision, std::move(*log), {}, {}};
  if (found.decision == 0) return std::unexpected(Failure{Exit::failed, "the event log has no decisions yet"});
  if (records_of(found.records, found.decision).empty()) found.records = stored_decision(common, node, decision);
  const auto chosen = records_of(found.records, found.decision);
  if (chosen.empty()) {
    return std::unexpected(Failure{
        Exit::failed, fmt::format("decision {} is not in the event log; hapair events lists what is kept", decision)});
  }
  const AskedNode other = node == AskedNode::own ? AskedNode::partner : AskedNode::own;
  RecordsReply theirs = event_log(common, other).value_or(RecordsReply());
  if (!theirs.records().empty() && theirs.records(0).wall_us() > chosen.front()->wall_us()) {
    RecordsReply stored =
        stored_events(common, other, events_around(chosen.front()->wall_us(), chosen.back()->wall_us()));
    if (!stored.records().empty()) theirs = std::move(stored);
  }
  found.related = related_events(chosen, theirs);
  if (const OptionalStatus status = optional_status(common)) found.arbiter = status->arbiter();
  return found;
}

Json Explanation::json() const {
  Json out = why_json(records, decision, arbiter);
  Json& theirs = out["partner_records"] = Json::array();
  for (const auto& record : related.records()) theirs.push_back(json_of(record));
  return out;
}

}  // namespace hapair::cli
