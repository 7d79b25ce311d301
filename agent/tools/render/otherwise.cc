#include "agent/tools/render/otherwise.h"

#include <fmt/core.h>

#include <map>
#include <optional>

#include "agent/config/policy_config.h"
#include "agent/core/model/event_kinds.h"
#include "agent/tools/render/record_text.h"
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::cli {
namespace {

using agent::PoolEvent;
using agent::PoolState;
using agent::Transition;
using control::v1::RecordEntry;

// Ranks the states on the way to serving a pool here; 0 for all other states.
int progress(PoolState state) {
  switch (state) {
    case PoolState::asking:
    case PoolState::requesting:
      return 1;
    case PoolState::claiming:
      return 2;
    case PoolState::fencing:
      return 3;
    case PoolState::acquiring:
      return 4;
    case PoolState::starting:
      return 5;
    case PoolState::serving:
      return 6;
    case PoolState::probing:
    case PoolState::unsettled:
    case PoolState::elsewhere:
    case PoolState::stopping:
    case PoolState::releasing:
    case PoolState::released:
    case PoolState::failed:
      return 0;
  }
  return 0;
}

std::optional<PoolState> state_named(const std::string& name) {
  for (std::uint8_t i = 0; i < agent::kPoolStates; ++i) {
    if (text_of(static_cast<PoolState>(i)) == name) return static_cast<PoolState>(i);
  }
  return std::nullopt;
}

enum class By : std::uint8_t { itself, operator_, cluster };

By decided_by(PoolEvent event) {
  if (event == PoolEvent::operator_takeover || event == PoolEvent::operator_force) return By::operator_;
  const bool cluster = event == PoolEvent::cluster_order || event == PoolEvent::cluster_vouches;
  return cluster ? By::cluster : By::itself;
}

// Whether this transition exists with that arbiter.
bool is_known(const Transition& row, const std::string& arbiter) {
  if (arbiter.empty()) return true;
  const bool cluster = arbiter == agent::ArbiterKind::pacemaker;
  if (decided_by(row.event) == By::cluster) return cluster;
  if (row.event == PoolEvent::lease_expired)
    return arbiter == agent::ArbiterKind::mailbox || arbiter == agent::ArbiterKind::corosync;
  return !cluster || decided_by(row.event) != By::operator_;
}

// The transitions from `from` that lead closer to serving. If `by` is set, only those that this actor triggers.
std::vector<Transition> ways_on(PoolState from, const std::string& arbiter, std::optional<By> by) {
  std::vector<Transition> ways;
  for (const Transition& row : agent::transitions()) {
    const bool on = row.from == from && progress(row.to) > progress(from);
    if (on && is_known(row, arbiter) && (!by || decided_by(row.event) == *by)) ways.push_back(row);
  }
  return ways;
}

// True for events that end a takeover normally: the partner has the pool, or the pool is no longer wanted here.
bool is_an_end(std::string_view event) {
  return event == text_of(PoolEvent::partner_holds) || event == text_of(PoolEvent::shutdown) ||
         event == text_of(PoolEvent::cluster_demote);
}

// Lists the operator's alternatives after a refused takeover command. Other refused commands have none.
void add_refused(const RecordEntry& record, const std::string& arbiter, std::vector<Precondition>& all) {
  constexpr std::string_view kState = "state.";
  if (field_of(record, "command") != "takeover") return;
  for (const auto& field : record.fields()) {
    const auto state = state_named(field.value());
    if (!field.name().starts_with(kState) || !state || *state == PoolState::serving) continue;
    all.push_back({field.name().substr(kState.size()), field.value(), ways_on(*state, arbiter, By::operator_)});
  }
}

}  // namespace

std::vector<Precondition> otherwise(const std::vector<const RecordEntry*>& records, const std::string& arbiter) {
  std::vector<Precondition> all;
  // For each pool, the state in which its takeover was abandoned; empty if it was served in the end.
  std::map<std::string, std::optional<PoolState>> turned;
  std::string verdict;
  for (const RecordEntry* record : records) {
    if (record->kind() == event_kind::kVerdict) verdict = field_of(*record, "verdict");
    if (record->kind() == event_kind::kCommandRefused) add_refused(*record, arbiter, all);
    if (record->kind() != event_kind::kPoolState) continue;
    const auto from = state_named(field_of(*record, "from"));
    const auto to = state_named(field_of(*record, "to"));
    if (!from || !to) continue;
    const bool under_way = progress(*from) > 0 && *from != PoolState::serving;
    const bool back = under_way && progress(*to) == 0 && !is_an_end(field_of(*record, "event"));
    std::optional<PoolState>& known = turned[record->pool()];
    if (back) known = from;
    if (*to == PoolState::serving) known.reset();
  }
  for (const auto& [pool, from] : turned) {
    if (from) all.push_back({pool, std::string(text_of(*from)), ways_on(*from, arbiter, std::nullopt)});
  }
  if (turned.empty() && !verdict.empty() && verdict != heartbeat::Verdict::alive) {
    const By by = arbiter == agent::ArbiterKind::pacemaker ? By::cluster : By::itself;
    all.push_back({"", std::string(text_of(PoolState::elsewhere)), ways_on(PoolState::elsewhere, arbiter, by)});
  }
  std::erase_if(all, [](const Precondition& each) { return each.ways.empty(); });
  return all;
}

std::string preconditions_text(const std::vector<Precondition>& all, const Style& style) {
  constexpr std::size_t kIndent = 4;
  std::string out;
  for (const Precondition& each : all) {
    out += "\n" +
           wrapped(each.pool.empty()
                       ? std::string("No pool was taken over. A takeover needs one of these events:")
                       : fmt::format("{} was in state {}. Serving it here needed one of these events:", each.pool,
                                     each.state),
                   0, style.width) +
           "\n";
    for (const Transition& way : each.ways) {
      out += "  - " + wrapped(way.sentence, kIndent, style.width) + "\n";
    }
  }
  return out;
}

Json preconditions_json(const std::vector<Precondition>& all) {
  Json out = Json::array();
  for (const Precondition& each : all) {
    Json ways = Json::array();
    for (const Transition& way : each.ways) {
      ways.push_back({{"event", text_of(way.event)}, {"guard", text_of(way.guard)}, {"sentence", way.sentence}});
    }
    out.push_back({{"pool", each.pool}, {"state", each.state}, {"ways", std::move(ways)}});
  }
  return out;
}

Json why_json(const control::v1::RecordsReply& records, std::uint64_t decision, const std::string& arbiter) {
  const auto chosen = records_of(records, decision);
  Json shown = Json::array();
  for (const auto* record : chosen) shown.push_back(json_of(*record));
  return {{"node", records.node()},
          {"decision", decision},
          {"records", std::move(shown)},
          {"otherwise", preconditions_json(otherwise(chosen, arbiter))},
          {"decisions", decisions_in(records)}};
}

}  // namespace hapair::cli
