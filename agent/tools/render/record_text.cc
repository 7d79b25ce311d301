#include "agent/tools/render/record_text.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <string_view>

#include "agent/core/model/event_kinds.h"
#include "agent/core/model/model.h"
#include "agent/tools/render/decision_summary.h"
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::cli {
namespace {

using control::v1::RecordEntry;
using control::v1::RecordsReply;

Tone tone_of(const RecordEntry& record) {
  if (record.severity() == agent::Severity::error) return Tone::bad;
  if (record.severity() == agent::Severity::warning) return Tone::caution;
  return Tone::plain;
}

bool worth_asking_about(const RecordEntry& record) {
  static constexpr std::array<std::string_view, 11> kActs{
      "resource-restarting", "pool-state",     "pool-serving",    "command",         "command-refused", "fence-started",
      "fence-failed",        "needs-operator", "fence-confirmed", "resource-failed", "shutdown"};
  if (record.kind() == event_kind::kVerdict) return field_of(record, "verdict") != heartbeat::Verdict::alive;
  return std::ranges::find(kActs, record.kind()) != kActs.end();
}

// The timeline's second column: an observation's source, or else the kind of step.
std::string step_word(const RecordEntry& record) {
  const std::string channel = field_of(record, "channel");
  return channel.empty() ? record.kind() : channel;
}

// The text without its link prefix, which the second column shows.
std::string step_text(const RecordEntry& record) {
  const std::string channel = field_of(record, "channel") + ": ";
  return record.text().starts_with(channel) ? record.text().substr(channel.size()) : record.text();
}

std::int64_t when_of(const RecordEntry* record) { return record->when_ns(); }

// True for an event from a Pacemaker alert (agent/health/alerts/alert_book.h).
bool is_clusters(const RecordEntry& record) {
  return record.kind() == event_kind::kPacemakerNode || record.kind() == event_kind::kPacemakerFencing ||
         record.kind() == event_kind::kPacemakerResource;
}

constexpr std::int64_t kSecondNs = 1'000'000'000;
constexpr std::int64_t kLongestCauseNs = 300 * kSecondNs;
constexpr std::int64_t kPoolTailNs = 30 * kSecondNs;
constexpr std::int64_t kVerdictTailNs = 300 * kSecondNs;

// Selects Pacemaker's events that belong to one of hapair's decisions. Times from different boots cannot be compared.
struct ClusterShare {
  std::string boot;
  std::int64_t from_ns = 0;
  std::int64_t before_ns = 0;
  std::int64_t pools_before_ns = 0;  // the end for events of a pool
  std::vector<std::string> pools;    // empty: all

  [[nodiscard]] bool has(const RecordEntry& record) const {
    if (!is_clusters(record) || record.boot_id() != boot) return false;
    const std::int64_t end_ns = record.pool().empty() ? before_ns : pools_before_ns;
    if (record.when_ns() < from_ns || record.when_ns() >= end_ns) return false;
    return record.pool().empty() || pools.empty() || std::ranges::find(pools, record.pool()) != pools.end();
  }
};

// When the partner stopped being alive, looking back from `at_ns` in the same boot. Returns `at_ns` if it was alive.
std::int64_t not_alive_since(const RecordsReply& records, const std::string& boot, std::int64_t at_ns) {
  std::int64_t since_ns = at_ns;
  for (int i = records.records_size() - 1; i >= 0; --i) {
    const RecordEntry& verdict = records.records(i);
    if (verdict.kind() != event_kind::kVerdict || verdict.boot_id() != boot || verdict.when_ns() > at_ns) continue;
    if (field_of(verdict, "verdict") == heartbeat::Verdict::alive) break;
    for (const RecordEntry& record : records.records()) {
      if (record.decision() == verdict.decision()) since_ns = std::min(since_ns, record.when_ns());
    }
  }
  return std::max(since_ns, at_ns - kLongestCauseNs);
}

// When Pacemaker lost the node that it still misses at `at_ns`, or else `at_ns`. A rebooted partner is alive to hapair
// before it rejoins the cluster, and Corosync can lose a partner that hapair still sees.
std::int64_t lost_since(const RecordsReply& records, const std::string& boot, std::int64_t at_ns) {
  const RecordEntry* last = nullptr;
  for (const RecordEntry& record : records.records()) {
    if (record.kind() != event_kind::kPacemakerNode || record.boot_id() != boot || record.when_ns() > at_ns) continue;
    if (last == nullptr || record.when_ns() >= last->when_ns()) last = &record;
  }
  if (last == nullptr || field_of(*last, "desc") != "lost") return at_ns;
  return std::max(last->when_ns(), at_ns - kLongestCauseNs);
}

// `own` are the decision's events in time order.
ClusterShare cluster_share(const RecordsReply& records, const std::vector<const RecordEntry*>& own) {
  ClusterShare share{.boot = own.front()->boot_id(), .pools = {}};
  const auto is_verdict = [](const RecordEntry* record) { return record->kind() == event_kind::kVerdict; };
  for (const RecordEntry* record : own) {
    if (!record->pool().empty() && std::ranges::find(share.pools, record->pool()) == share.pools.end()) {
      share.pools.push_back(record->pool());
    }
  }
  const auto verdict = std::ranges::find_if(own, is_verdict);
  const std::int64_t first_ns = own.front()->when_ns();
  const std::int64_t last_ns = own.back()->when_ns();
  const bool returned = verdict != own.end() && field_of(**verdict, "verdict") == heartbeat::Verdict::alive;
  share.from_ns =
      returned ? first_ns
               : std::min(not_alive_since(records, share.boot, first_ns), lost_since(records, share.boot, first_ns));
  share.before_ns = last_ns + (verdict == own.end() ? kPoolTailNs : kVerdictTailNs);
  share.pools_before_ns = share.before_ns;
  for (const RecordEntry& record : records.records()) {
    if (record.boot_id() != share.boot || record.when_ns() <= last_ns) continue;
    if (record.decision() == 0 || record.decision() == own.front()->decision()) continue;
    const bool of_pools = std::ranges::find(share.pools, record.pool()) != share.pools.end();
    const bool moves = record.kind() == event_kind::kCommand || record.kind() == event_kind::kPoolState;
    const bool new_verdict = record.kind() == event_kind::kVerdict;
    if (new_verdict || (of_pools && moves)) share.before_ns = std::min(share.before_ns, record.when_ns());
    // Pacemaker reports an action after it has ended, and the partner's state may change in between.
    if ((new_verdict && verdict != own.end()) || (of_pools && moves)) {
      share.pools_before_ns = std::min(share.pools_before_ns, record.when_ns());
    }
  }
  return share;
}

}  // namespace

std::string field_of(const RecordEntry& record, std::string_view name) {
  for (const auto& field : record.fields()) {
    if (field.name() == name) return field.value();
  }
  return {};
}

std::string event_line(const RecordEntry& record, const Style& style) {
  const std::string decision = record.decision() == 0 ? "-" : std::to_string(record.decision());
  return fmt::format("{}Z  {}  {}  {}  {}\n", wall_text(record.wall_us(), true),
                     toned(padded(record.severity(), 7), tone_of(record), style), right_aligned(decision, 5),
                     padded(record.kind(), 18), record.text());
}

std::vector<std::uint64_t> decisions_in(const RecordsReply& records) {
  std::vector<std::uint64_t> out;
  for (int i = records.records_size() - 1; i >= 0; --i) {
    const RecordEntry& record = records.records(i);
    if (record.decision() == 0 || !worth_asking_about(record)) continue;
    if (std::ranges::find(out, record.decision()) == out.end()) out.push_back(record.decision());
  }
  return out;
}

std::uint64_t default_decision(const RecordsReply& records) {
  const std::vector<std::uint64_t> decisions = decisions_in(records);
  const auto acted = std::ranges::find_if(decisions, [&records](std::uint64_t decision) {
    return std::ranges::none_of(records.records(), [decision](const RecordEntry& record) {
      return record.decision() == decision && record.kind() == "command-refused";
    });
  });
  return acted != decisions.end() ? *acted : decisions.empty() ? 0 : decisions.front();
}

std::vector<const RecordEntry*> records_of(const RecordsReply& records, std::uint64_t decision) {
  std::vector<const RecordEntry*> chosen;
  for (const RecordEntry& record : records.records()) {
    if (decision != 0 && record.decision() == decision) chosen.push_back(&record);
  }
  if (chosen.empty()) return chosen;
  // Evidence is logged with its verdict, but was observed earlier.
  std::ranges::stable_sort(chosen, {}, when_of);
  const ClusterShare share = cluster_share(records, chosen);
  for (const RecordEntry& record : records.records()) {
    if (share.has(record)) chosen.push_back(&record);
  }
  std::ranges::stable_sort(chosen, {}, when_of);
  return chosen;
}

std::string outcome_text(const RecordsReply& records, std::uint64_t decision) {
  std::vector<const RecordEntry*> own;
  for (const RecordEntry& record : records.records()) {
    if (decision != 0 && record.decision() == decision) own.push_back(&record);
  }
  std::ranges::stable_sort(own, {}, when_of);
  return decision_summary(own);
}

std::string why_text(const RecordsReply& records, std::uint64_t decision, const Style& style,
                     const RecordsReply& partner) {
  std::vector<const RecordEntry*> chosen = records_of(records, decision);
  if (chosen.empty()) return {};
  std::vector<const RecordEntry*> own;
  std::ranges::copy_if(chosen, std::back_inserter(own), [](const RecordEntry* each) { return !is_clusters(*each); });
  const std::string outcome = decision_summary(own);
  const std::size_t clusters = chosen.size() - own.size();
  RecordsReply theirs = partner;
  for (RecordEntry& record : *theirs.mutable_records()) {
    record.set_when_ns(own.back()->when_ns() + (record.wall_us() - own.back()->wall_us()) * 1000);
    record.set_kind(partner.node() + ": " + record.kind());
    record.clear_fields();
    chosen.push_back(&record);
  }
  std::ranges::stable_sort(chosen, {}, when_of);
  std::size_t word = 0;
  for (const RecordEntry* record : chosen) word = std::max(word, step_word(*record).size());
  const std::int64_t first_ns = chosen.front()->when_ns();
  // Derive the wall time of the first moment from an event that has both times.
  const std::int64_t first_us = own.back()->wall_us() - (own.back()->when_ns() - first_ns) / 1000;

  std::string out = fmt::format("Decision {} of {}, from {} UTC", decision, records.node(), wall_text(first_us, true));
  if (!outcome.empty()) out += ": " + outcome;
  out += "\n" + toned(fmt::format("\n{:>12}  {}  event\n", "ms", padded("link or step", word)), Tone::dim, style);
  const std::size_t indent = 12 + 2 + std::max<std::size_t>(word, 15) + 2;
  for (const RecordEntry* record : chosen) {
    const double ms = static_cast<double>(record->when_ns() - first_ns) / 1e6;
    out += fmt::format("{:>+12.1f}  {}  {}\n", ms, padded(step_word(*record), indent - 16),
                       toned(wrapped(step_text(*record), indent, style.width), tone_of(*record), style));
  }
  const auto took = static_cast<double>(chosen.back()->when_ns() - first_ns) / 1e6;
  return out + fmt::format("\n{} {} in {:.1f} ms{}{}\n", chosen.size(), chosen.size() == 1 ? "step" : "steps", took,
                           clusters == 0 ? "" : fmt::format(", {} of them by Pacemaker", clusters),
                           theirs.records().empty()
                               ? ""
                               : fmt::format(", {} of them on {}", theirs.records_size(), partner.node()));
}

}  // namespace hapair::cli
