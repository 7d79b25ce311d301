#include "agent/tools/render/top_text.h"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>

#include "agent/core/model/model.h"
#include "agent/core/model/transitions.h"
#include "agent/tools/render/heartbeat_text.h"
#include "agent/tools/render/node_state_text.h"
#include "ccm/base/enum_text.h"
#include "ccm/wire/names.h"
#include "ccm/wire/observation.h"
#include "heartbeat/verdict.h"

namespace hapair::cli {
namespace {

using control::v1::RecordEntry;
using control::v1::StatusReply;
using Rows = std::vector<std::vector<std::string>>;

// The first row is the heading.
void add_table(const Rows& rows, std::vector<std::string>& lines, const Style& style) {
  std::vector<std::size_t> widths(rows.front().size());
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], columns_of(row[i]));
  }
  for (const auto& row : rows) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i) {
      line += row[i];
      if (i + 1 < row.size()) line.append(widths[i] + 2 - columns_of(row[i]), ' ');
    }
    line.resize(line.find_last_not_of(' ') + 1);
    lines.push_back(&row == &rows.front() ? toned(line, Tone::dim, style) : line);
  }
}

// "[####......] 0.42"
std::string bar(double share) {
  constexpr std::size_t kSteps = 10;
  const double bounded = std::clamp(std::isfinite(share) ? share : 1.0, 0.0, 1.0);
  const auto full = static_cast<std::size_t>(std::lround(bounded * kSteps));
  return fmt::format("[{}{}] {:.2f}", std::string(full, '#'), std::string(kSteps - full, '.'), share);
}

std::string since(const StatusReply& status, std::int64_t ns) {
  return ns > 0 ? duration_text(status.now_ns() - ns) : "-";
}

void add_pools(const StatusReply& status, std::vector<std::string>& lines, const Style& style) {
  Rows rows{{"POOL", "HOME", "OWNER", "EPOCH", "STATE", "FOR", ""}};
  for (const auto& pool : status.pools()) {
    const bool settled = (pool.state() == agent::PoolState::serving || pool.state() == agent::PoolState::elsewhere) &&
                         !pool.failed_here();
    const Tone tone = settled                                                          ? Tone::good
                      : pool.state() == agent::PoolState::failed || pool.failed_here() ? Tone::bad
                                                                                       : Tone::caution;
    rows.push_back({pool.name(), pool.home(), pool.owner().empty() ? "?" : pool.owner(), std::to_string(pool.epoch()),
                    toned(pool.state(), tone, style), since(status, pool.since_ns()), settled ? "" : pool.reason()});
  }
  add_table(rows, lines, style);
}

void add_channels(const StatusReply& status, std::vector<std::string>& lines, const Style& style) {
  Rows rows{{"RAIL OR NETWORK", "STATE", "ROUND TRIP", ""}};
  const auto add = [&](const std::string& name, const std::string& state, bool well, std::uint64_t last_ns,
                       std::uint64_t mean_ns, const std::string& more) {
    const std::string trip = round_trip_text(last_ns, mean_ns);
    constexpr std::string_view kTold = "round trip ";  // already in the column's heading
    rows.push_back({name, toned(state, well ? Tone::good : Tone::bad, style),
                    well && !trip.empty() ? trip.substr(kTold.size()) : "-", more});
  };
  for (const auto& rail : status.ccm().rails()) {
    const bool well = rail.handshake() == ccm::HandshakeState::connected;
    add(rail.name(), rail.handshake(), well, rail.round_trip_ns(), rail.round_trip_mean_ns(),
        well || rail.last_error() == ccm::FabricError::none ? "" : rail.last_error());
  }
  for (const auto& network : status.ccm().networks()) {
    add(network.name(), network.state(), network.state() == ccm::NetworkState::beats, network.round_trip_ns(),
        network.round_trip_mean_ns(), network.is_disk() ? "mailbox disk" : "");
  }
  if (rows.size() > 1) add_table(rows, lines, style);
}

void add_partner(const StatusReply& status, std::vector<std::string>& lines, const Style& style) {
  const auto& partner = status.partner_status();
  const Tone tone = partner.verdict() == heartbeat::Verdict::alive ? Tone::good : Tone::bad;
  lines.push_back(fmt::format("{}: {} for {}, suspicion {}", status.partner(), toned(partner.verdict(), tone, style),
                              since(status, partner.since_ns()), bar(partner.suspicion())));
  if (partner.verdict() == heartbeat::Verdict::alive) return;
  for (const auto& evidence : partner.because()) {
    lines.push_back(fmt::format("  {}: {}", evidence.channel(), evidence.fact()));
  }
}

std::string record_line(const RecordEntry& record, const Style& style) {
  const Tone tone = record.severity() == agent::Severity::error     ? Tone::bad
                    : record.severity() == agent::Severity::warning ? Tone::caution
                                                                    : Tone::plain;
  // Name the severity too, for terminals without color.
  const std::string severity = tone == Tone::plain ? "" : record.severity() + ": ";
  std::string text = record.text();
  std::ranges::replace_if(text, [](char c) { return static_cast<unsigned char>(c) < ' '; }, ' ');
  return fmt::format("{}  {}", wall_text(record.wall_us(), false), toned(severity + text, tone, style));
}

}  // namespace

std::vector<std::string> top_lines(const TopView& view, std::size_t rows, const Style& style) {
  const StatusReply& status = view.status;
  std::vector<std::string> lines;
  const Tone tone = status.to_do().empty() ? Tone::good : Tone::bad;
  lines.push_back(fmt::format("{}: {}   (pair {}; press q to quit)", status.node(),
                              toned(node_state_text(status.state()), tone, style), status.pair()));
  if (!view.problem.empty()) lines.push_back(toned("out of date: " + view.problem, Tone::bad, style));
  if (!status.to_do().empty()) lines.push_back("to do: " + status.to_do());
  add_partner(status, lines, style);
  lines.emplace_back();
  add_pools(status, lines, style);
  lines.emplace_back();
  add_channels(status, lines, style);
  lines.emplace_back();
  const auto kept = static_cast<std::size_t>(view.records.records_size());
  const std::size_t room = rows > lines.size() + 1 ? rows - lines.size() - 1 : 0;
  const std::size_t shown = std::min(room, kept);
  if (shown > 0) lines.push_back(toned("EVENTS, newest last (UTC)", Tone::dim, style));
  for (std::size_t i = kept - shown; i < kept; ++i) {
    lines.push_back(record_line(view.records.records(static_cast<int>(i)), style));
  }
  if (lines.size() > rows) lines.resize(rows);
  if (style.width > 0) {
    for (std::string& line : lines) line = cut_to(line, style.width);
  }
  return lines;
}

}  // namespace hapair::cli
