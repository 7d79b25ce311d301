#include "agent/tools/history/availability_text.h"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "agent/tools/render/summary_text.h"

namespace hapair::cli {
namespace {

using history::v1::Outage;
using history::v1::PoolAvailability;

std::string length_text(std::int64_t us) { return us == 0 ? "-" : duration_text(us * 1000); }

std::string second_text(std::int64_t wall_us) {
  const std::string text = wall_text(wall_us, true);
  return text.substr(0, text.rfind('.'));
}

// It is rounded down, so that only a pool without an outage has 100 %.
std::string percent_text(const PoolAvailability& pool) {
  return pool.has_percent() ? fmt::format("{:.4f} %", std::floor(pool.percent() * 1e4) / 1e4) : "unknown";
}

std::string cause_text(const Outage& outage) {
  std::string text = outage.cause();
  if (!outage.by().empty()) text += "; by " + outage.by();
  if (!outage.reason().empty()) text += ": \"" + outage.reason() + "\"";
  if (outage.decision() != 0) text += fmt::format("; on {}, see hapair why {}", outage.node(), outage.decision());
  return text;
}

}  // namespace

std::string availability_text(const history::v1::Availability& availability, const Style& style) {
  std::vector<TableRow> pools{{"POOL", "AVAILABLE", "OUTAGES", "UNPLANNED", "PLANNED", "UNCLASSIFIED", "UNKNOWN"}};
  std::vector<std::pair<const PoolAvailability*, const Outage*>> outages;
  for (const PoolAvailability& pool : availability.pools()) {
    pools.push_back({pool.name(), percent_text(pool), std::to_string(pool.outages_size()),
                     length_text(pool.unplanned_us()), length_text(pool.planned_us()),
                     length_text(pool.unclassified_us()), length_text(pool.unknown_us())});
    for (const Outage& outage : pool.outages()) outages.emplace_back(&pool, &outage);
  }
  std::ranges::sort(outages, {}, [](const auto& each) { return each.second->from_wall_us(); });
  std::vector<TableRow> rows{{"BEGAN (UTC)", "POOL", "LENGTH", "KIND", "CAUSE"}};
  for (const auto& [pool, outage] : outages) {
    rows.push_back({second_text(outage->from_wall_us()), pool->name(),
                    length_text(outage->to_wall_us() - outage->from_wall_us()) + (outage->ongoing() ? " so far" : ""),
                    outage->kind(), cause_text(*outage)});
  }
  std::string out = fmt::format("From {} to {} UTC\n\n{}\n{}", second_text(availability.from_wall_us()),
                                second_text(availability.to_wall_us()), table_text(pools, style),
                                outages.empty() ? "No outage was observed.\n" : table_text(rows, style));
  for (const std::string& problem : availability.problems())
    out += "\n" + toned(wrapped("Note: " + problem, 0, style.width), Tone::caution, style) + "\n";
  return out;
}

}  // namespace hapair::cli
