#include "agent/tools/drills/measurement.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <map>
#include <optional>
#include <string_view>
#include <tuple>

#include "agent/core/model/event_kinds.h"
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::drills {
namespace {

using cli::Json;

constexpr std::int64_t kBeforeNs = 200'000'000;  // events this long before the fault are included
constexpr std::int64_t kLateNs = 20'000'000;     // a successful probe that took longer counts as late
constexpr std::array<std::string_view, 20> kTold{
    "evidence",         "verdict",          "implication",     "claim-durable",       "epoch-durable",
    "fence-started",    "fence-device",     "fence-confirmed", "fence-failed",        "permit",
    "resource-started", "resource-stopped", "resource-failed", "resource-restarting", "resource-recovered",
    "pool-serving",     "shutdown",         "agent-started",   "needs-operator",      "drill"};

struct Entry {
  std::int64_t at_ns = 0;
  std::string node;
  const Json* record = nullptr;

  [[nodiscard]] std::string kind() const { return record->value("kind", std::string()); }
  [[nodiscard]] std::string pool() const { return record->value("pool", std::string()); }
  [[nodiscard]] std::string field(const char* name) const {
    const auto fields = record->find("fields");
    return fields != record->end() && fields->is_object() ? fields->value(name, std::string()) : std::string();
  }
};

double rounded(double ms) { return std::round(ms * 1000) / 1000; }

class Measurement {
 public:
  Measurement(const Fault& fault, const agent::AgentConfig& config, const Seen& seen)
      : fault_(&fault), seen_(&seen), node_(config.pair.node.text()), partner_(config.pair.partner.text()) {
    for (const agent::PoolConfig& pool : config.pools) {
      if (pool.home.view() == partner_) pools_.push_back(pool.name.text());
    }
    collect();
  }

  Json result() {
    Json figures = Json::object();
    report_detection(figures);
    const auto leaves = [](const Entry& entry) { return entry.field("verdict") == heartbeat::Verdict::leaving; };
    const bool cuts_power = fault_->place == Place::observer && fault_->pools == Pools::taken;
    if (cuts_power && (first(node_, "verdict", leaves, 0) != nullptr ||
                       first(partner_, "shutdown", [](const Entry&) { return true; }, 0) != nullptr))
      figures["shut_down"] = true;
    report_pools(figures);
    const Json outages = report_client(figures);
    if (seen_->protected_ns != 0) figures["protected_again_ms"] = ms(seen_->protected_ns);
    return {{"figures", std::move(figures)}, {"phases", phases_}, {"marks", marks()}, {"outages", outages}};
  }

 private:
  [[nodiscard]] double ms(std::int64_t ns) const { return rounded(static_cast<double>(ns - seen_->fault_ns) / 1e6); }

  // For each boot of the partner, the offset of its wall clock from its boot time. Takes the minimum, because an event
  // is logged slightly after it happens.
  [[nodiscard]] std::map<std::string, std::int64_t> wall_bases() const {
    std::map<std::string, std::int64_t> bases;
    for (const Json& record : seen_->there) {
      const std::int64_t base =
          record.value("wall_us", std::int64_t{0}) * 1000 - record.value("when_ns", std::int64_t{0});
      const auto [it, first] = bases.emplace(record.value("boot_id", std::string()), base);
      if (!first) it->second = std::min(it->second, base);
    }
    return bases;
  }

  void collect() {
    const auto add = [this](const std::string& node, const Json& record, std::int64_t at_ns) {
      if (at_ns >= seen_->fault_ns - kBeforeNs) entries_.push_back({at_ns, node, &record});
    };
    for (const Json& record : seen_->here) add(node_, record, record.value("when_ns", std::int64_t{0}));
    const auto bases = wall_bases();
    for (const Json& record : seen_->there) {
      const std::string boot_id = record.value("boot_id", std::string());
      const std::int64_t when = record.value("when_ns", std::int64_t{0});
      add(partner_, record,
          boot_id == seen_->partner.boot_id ? when - seen_->partner.ahead_ns
                                            : when + bases.at(boot_id) - seen_->partner.wall_ahead_ns);
    }
    // Simultaneous events of one node keep their order.
    std::ranges::sort(entries_, {},
                      [](const Entry& entry) { return std::tuple(entry.at_ns, entry.node, entry.record); });
  }

  template <class Condition>
  [[nodiscard]] const Entry* first(const std::string& node, std::string_view kind, Condition holds,
                                   std::int64_t from_ns) const {
    const auto it = std::ranges::find_if(entries_, [&](const Entry& entry) {
      return entry.at_ns >= from_ns && entry.node == node && entry.kind() == kind && holds(entry);
    });
    return it == entries_.end() ? nullptr : &*it;
  }
  [[nodiscard]] const Entry* first(const std::string& node, std::string_view kind) const {
    return first(node, kind, [](const Entry&) { return true; }, seen_->fault_ns);
  }

  void phase(std::string name, const std::string& node, std::int64_t from_ns, std::int64_t to_ns) {
    phases_.push_back({{"name", std::move(name)}, {"node", node}, {"from_ms", ms(from_ns)}, {"to_ms", ms(to_ns)}});
  }

  // When the evidence for a verdict was complete. For `unreachable`, that is the last timeout. For other verdicts, it
  // is the first observation.
  [[nodiscard]] std::optional<std::int64_t> evidence_of(const Entry& verdict) const {
    std::optional<std::int64_t> found;
    for (const Entry& entry : entries_) {
      const bool counts = entry.node == node_ && entry.kind() == event_kind::kEvidence &&
                          entry.at_ns >= seen_->fault_ns && entry.at_ns <= verdict.at_ns;
      if (counts && (!found || verdict.field("verdict") == heartbeat::Verdict::unreachable)) found = entry.at_ns;
    }
    return found;
  }

  // Healthy machines miss a few heartbeats now and then. A silence under 1 s is shown, but does not fail the drill.
  [[nodiscard]] bool brief_silence(const Entry& verdict) const {
    constexpr std::int64_t kBriefNs = 1'000'000'000;
    const std::string word = verdict.field("verdict");
    if (word != "hung" && word != "unreachable" && word != "interconnect-lost") return false;
    const Entry* back = first(
        node_, "verdict", [](const Entry& entry) { return entry.field("verdict") == heartbeat::Verdict::alive; },
        verdict.at_ns);
    return back != nullptr && back->at_ns - verdict.at_ns < kBriefNs;
  }

  void report_detection(Json& figures) {
    const auto unwell = [this](const Entry& entry) {
      return entry.field("verdict") != heartbeat::Verdict::alive && !brief_silence(entry);
    };
    const auto meant = [this](const Entry& entry) { return expects(*fault_, entry.field("verdict")); };
    const Entry* verdict = first(node_, "verdict", meant, seen_->fault_ns);
    if (verdict == nullptr) verdict = first(node_, "verdict", unwell, seen_->fault_ns);
    figures["verdict"] = verdict == nullptr ? std::string("alive") : verdict->field("verdict");
    if (verdict == nullptr) return;
    if (const auto evidence_ns = evidence_of(*verdict)) figures["evidence_ms"] = ms(*evidence_ns);
    figures["verdict_ms"] = ms(verdict->at_ns);
    phase("until the verdict " + verdict->field("verdict"), node_, seen_->fault_ns, verdict->at_ns);
    const Entry* claim = first(node_, "claim-durable");
    if (claim != nullptr && claim->at_ns >= verdict->at_ns) {
      phase("until the claim is on disk", node_, verdict->at_ns, claim->at_ns);
    }
    const Entry* fence = first(node_, "fence-started");
    if (fence == nullptr) fence = first(node_, "claim-durable");  // the power was off already
    const Entry* fenced = first(node_, "fence-confirmed");
    if (fence != nullptr && fenced != nullptr) {
      phase("fence by " + fenced->field("device"), node_, fence->at_ns, fenced->at_ns);
      figures["fence_ms"] = rounded(static_cast<double>(fenced->at_ns - fence->at_ns) / 1e6);
    }
  }

  void report_pools(Json& figures) {
    Json moved = Json::array();
    const auto real = [](const Entry& entry) { return entry.field("permit") != "held"; };
    for (const std::string& pool : pools_) {
      const auto of_pool = [&](const Entry& entry) { return entry.pool() == pool && real(entry); };
      const Entry* permit = first(node_, "permit", of_pool, seen_->fault_ns);
      if (permit == nullptr) continue;
      const Entry* serving = first(node_, "pool-serving", of_pool, permit->at_ns);
      const Entry* home = serving == nullptr ? nullptr : first(partner_, "pool-serving", of_pool, serving->at_ns);
      Json row{{"pool", pool}, {"permit", permit->field("permit")}, {"permit_ms", ms(permit->at_ns)}};
      if (serving != nullptr) row["served_ms"] = ms(serving->at_ns);
      if (home != nullptr) row["home_again_ms"] = ms(home->at_ns);
      moved.push_back(std::move(row));
    }
    for (const Entry& entry : entries_) {
      const bool started = entry.kind() == event_kind::kResourceStarted;
      if (entry.at_ns < seen_->fault_ns || (!started && entry.kind() != event_kind::kResourceStopped)) continue;
      const double took_ms = std::strtod(entry.field("took_ms").c_str(), nullptr);
      phase(fmt::format("{} {}/{}", started ? "start" : "stop", entry.pool(), entry.field("resource")), entry.node,
            entry.at_ns - static_cast<std::int64_t>(took_ms * 1e6), entry.at_ns);
    }
    figures["pools"] = std::move(moved);
  }

  Json report_client(Json& figures) {
    Json outages = Json::array();
    if (seen_->tries.empty()) return outages;
    std::uint64_t lost = 0;
    std::uint64_t late = 0;
    std::uint64_t lost_here = 0;
    double longest = 0;
    double all = 0;
    std::int64_t last_ok = seen_->tries.front().at_ns;
    for (const Try& each : seen_->tries) {
      if (!each.ok) {
        ++lost;
        ++lost_here;
        continue;
      }
      const std::int64_t ended = each.at_ns + each.took_ns;
      if (ended < seen_->fault_ns) lost_here = 0;  // earlier failures are not due to the fault
      if (each.took_ns > kLateNs) ++late;
      if (lost_here != 0) {
        outages.push_back({{"from_ms", ms(last_ok)}, {"to_ms", ms(ended)}, {"lost", lost_here}});
        longest = std::max(longest, static_cast<double>(ended - last_ok) / 1e6);
        all += static_cast<double>(ended - last_ok) / 1e6;
        if (!figures.contains("answering_ms")) figures["answering_ms"] = ms(ended);
        if (!figures.contains("outage_ms")) {
          figures["outage_ms"] = rounded(static_cast<double>(ended - last_ok) / 1e6);
        }
      }
      lost_here = 0;
      last_ok = ended;
    }
    if (lost_here != 0) outages.push_back({{"from_ms", ms(last_ok)}, {"to_ms", nullptr}, {"lost", lost_here}});
    if (outages.empty()) figures["outage_ms"] = 0;  // an outage that has not ended has no figure
    figures["outage_longest_ms"] = rounded(longest);
    figures["outage_all_ms"] = rounded(all);
    figures["tries"] = seen_->tries.size();
    figures["tries_lost"] = lost;
    figures["tries_late"] = late;
    return outages;
  }

  [[nodiscard]] Json marks() const {
    Json out = Json::array();
    for (const Entry& entry : entries_) {
      if (std::ranges::find(kTold, entry.kind()) == kTold.end()) continue;
      Json mark{{"ms", ms(entry.at_ns)},
                {"node", entry.node},
                {"kind", entry.kind()},
                {"severity", entry.record->value("severity", std::string())},
                {"text", entry.record->value("text", std::string())}};
      // Skip duplicates, because the same observation may be logged for two verdicts.
      if (out.empty() || out.back() != mark) out.push_back(std::move(mark));
    }
    return out;
  }

  const Fault* fault_;
  const Seen* seen_;
  std::string node_;
  std::string partner_;
  std::vector<std::string> pools_;  // the partner's
  std::vector<Entry> entries_;
  Json phases_ = Json::array();
};

}  // namespace

Json measure(const Fault& fault, const agent::AgentConfig& config, const Seen& seen) {
  return Measurement(fault, config, seen).result();
}

}  // namespace hapair::drills
