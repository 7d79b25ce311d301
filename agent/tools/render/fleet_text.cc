#include "agent/tools/render/fleet_text.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <vector>

#include "agent/core/model/partner_view.h"
#include "agent/tools/render/node_state_text.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

using control::v1::FleetNode;
using control::v1::FleetReply;

constexpr std::size_t kColumns = 6;  // pair, node, state, partner, news, pools; the last is not padded
using Cells = std::array<std::string, kColumns>;

std::string state_of(const FleetNode& node) {
  const std::string state = node_state_text(node.state());
  if (node.lost()) return fmt::format("lost (was {})", state);
  return node.conflict() ? fmt::format("conflict ({})", state) : state;
}

Tone tone_of(const FleetNode& node) {
  if (node.lost() || node.conflict() || node.state() == agent::NodeState::failed ||
      node.state() == agent::NodeState::offline)
    return Tone::bad;
  return node.state() == agent::NodeState::serving || node.state() == agent::NodeState::standby ? Tone::good
                                                                                                : Tone::caution;
}

std::string pools_of(const FleetNode& node) {
  std::string out;
  for (const auto& pool : node.pools()) {
    const std::string owner = pool.owner().empty() ? "owner unknown" : pool.owner();
    append_item(out, fmt::format("{} {} ({}, epoch {})", pool.name(), pool.state(), owner, pool.epoch()), "; ");
  }
  return out;
}

Cells cells_of(const FleetReply& fleet, const FleetNode& node, bool first_of_pair) {
  return {first_of_pair ? node.pair() : "",
          node.node(),
          state_of(node),
          fmt::format("{} {}", node.partner(), node.partner_seen()),
          duration_text(std::max<std::int64_t>(0, fleet.now_ns() - node.as_of_ns())),
          pools_of(node)};
}

std::string table(const FleetReply& fleet, const Style& style) {
  std::vector<Cells> rows{{"pair", "node", "state", "partner", "updated", "pools"}};
  for (int i = 0; i < fleet.nodes_size(); ++i) {
    rows.push_back(cells_of(fleet, fleet.nodes(i), i == 0 || fleet.nodes(i).pair() != fleet.nodes(i - 1).pair()));
  }
  std::array<std::size_t, kColumns> widths{};
  for (const Cells& row : rows) {
    for (std::size_t c = 0; c < kColumns; ++c) widths.at(c) = std::max(widths.at(c), row.at(c).size() + 2);
  }
  std::string out;
  for (std::size_t r = 0; r < rows.size(); ++r) {
    std::string line;
    for (std::size_t c = 0; c + 1 < kColumns; ++c) line += padded(rows[r].at(c), widths.at(c));
    line += rows[r].back();
    const Tone tone = r == 0 ? Tone::dim : tone_of(fleet.nodes(static_cast<int>(r) - 1));
    out += toned(line, tone == Tone::good ? Tone::plain : tone, style) + "\n";
  }
  return out;
}

std::string head(const FleetReply& fleet, const Style& style) {
  std::set<std::string> pairs;
  for (const FleetNode& node : fleet.nodes()) pairs.insert(node.pair());
  const auto lost = std::ranges::count_if(fleet.nodes(), [](const FleetNode& node) { return node.lost(); });
  std::string out = fmt::format("{} {} in {} {}", fleet.nodes_size(), fleet.nodes_size() == 1 ? "node" : "nodes",
                                pairs.size(), pairs.size() == 1 ? "pair" : "pairs");
  if (fleet.connected()) {
    if (lost > 0) out += toned(fmt::format(", {} lost", lost), Tone::bad, style);
    return out + fmt::format("   (group {}, seen by {} of {})\n", fleet.group(), fleet.node(), fleet.pair());
  }
  if (fleet.nodes_size() == 0) {
    const std::string why = fmt::format(
        "{} (group {}): no fleet has been seen since hapaird started. Start Corosync (systemctl start corosync); "
        "hapaird joins automatically",
        fleet.problem(), fleet.group());
    return toned(why, Tone::bad, style) + "\n";
  }
  const std::string why = fmt::format("{} (group {}): no fleet data for {}; hapaird rejoins automatically",
                                      fleet.problem(), fleet.group(), duration_text(fleet.now_ns() - fleet.since_ns()));
  return toned(why, Tone::bad, style) + "\n" + out + ", last known state:\n";
}

}  // namespace

std::string fleet_text(const FleetReply& fleet, const Style& style) {
  if (!fleet.built() || !fleet.on()) return fleet.problem() + "\n";
  std::string out = head(fleet, style);
  if (fleet.nodes_size() > 0) out += "\n" + table(fleet, style);
  if (fleet.attention_size() > 0) out += "\nattention\n";
  for (const std::string& sentence : fleet.attention()) {
    out += "  " + toned(wrapped(sentence, 2, style.width), Tone::bad, style) + "\n";
  }
  std::string refused;
  for (const auto& [kind, count] :
       std::map<std::string, std::uint64_t>(fleet.refused().begin(), fleet.refused().end())) {
    append_item(refused, fmt::format("{} {}", count, kind));
  }
  if (!refused.empty()) out += fmt::format("\nignored messages: {}\n", refused);
  if (!fleet.keys_problem().empty()) {
    out += "\ncannot write the monitoring keys: " + toned(fleet.keys_problem(), Tone::caution, style) + "\n";
  }
  return out;
}

}  // namespace hapair::cli
