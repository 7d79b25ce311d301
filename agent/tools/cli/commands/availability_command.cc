// `hapair history`.
#include <algorithm>
#include <memory>

#include "agent/tools/cli/commands/definitions.h"
#include "agent/tools/client/length.h"
#include "agent/tools/history/availability.h"
#include "agent/tools/history/availability_text.h"
#include "agent/tools/history/history_client.h"
#include "agent/tools/render/answer.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

struct HistoryOptions {
  std::string since = "30d";
  std::string until = "0s";
  std::string pool;
};

std::expected<TimeRange, Failure> range_of(const HistoryOptions& options, std::int64_t now_us) {
  const auto from_us = parse_since_us(options.since, now_us);
  const auto to_us = parse_since_us(options.until, now_us);
  if (!from_us || !to_us) {
    return std::unexpected(
        Failure{Exit::usage, (from_us ? "--until: found \"" + options.until : "--since: found \"" + options.since) +
                                 "\"; allowed: an age such as 12h or 30d, a time such as 14:30, or "
                                 "a date such as 2027-01-31"});
  }
  if (*from_us >= std::min(*to_us, now_us))
    return std::unexpected(Failure{Exit::usage, "--since must be in the past, and before --until"});
  return TimeRange{std::max<std::int64_t>(*from_us, 0), *to_us};
}

Exit show_history(const Common& common, const HistoryOptions& options) {
  const std::int64_t now_us = SystemClock().wall_us();
  const auto range = range_of(options, now_us);
  if (!range) return complain(common, range.error());
  const auto stored = read_pair_history(common, span_query(*range));
  if (!stored) return complain(common, stored.error());
  std::vector<std::string> names;
  const auto status = optional_status(common).value_or(control::v1::StatusReply());
  for (const auto& pool : status.pools()) names.push_back(pool.name());
  history::v1::Availability record = availability_of(stored->nodes, names, *range, now_us);
  record.mutable_problems()->Add(stored->problems.begin(), stored->problems.end());
  if (!options.pool.empty()) {
    const auto found = std::ranges::find(record.pools(), options.pool, &history::v1::PoolAvailability::name);
    if (found == record.pools().end())
      return complain(common,
                      {Exit::failed, "unknown pool " + options.pool + "; this pair's pools are: " + joined(names)});
    history::v1::PoolAvailability chosen = *found;
    record.clear_pools();
    *record.add_pools() = std::move(chosen);
  }
  common.json ? print_json(json_of(record)) : print(availability_text(record, style_of_terminal()));
  return Exit::ok;
}

}  // namespace

void add_history(CommandLine& line) {
  const auto options = std::make_shared<HistoryOptions>();
  arguments::Command command =
      line.add("history",
               {.what = "show each pool's availability, and its outages with their causes",
                .example = "hapair history --since 7d",
                .notes = "It merges both nodes' records. Time that neither has observed is unknown, and is left out\n"
                         "of the percentage."},
               [&line, options] { return show_history(line.common(), *options); });
  command.add_option("--since", options->since, "the beginning, such as 12h, 90d, 14:30 or 2027-01-01")
      .type_name("TIME")
      .show_default();
  command.add_option("--until", options->until, "the end, in the same form (default: now)").type_name("TIME");
  command.add_option("--pool", options->pool, "show only this pool").type_name("POOL");
}

}  // namespace hapair::cli
