#include "agent/tools/render/fsm_text.h"

#include <fmt/core.h>

#include <optional>

#include "agent/core/model/transitions.h"

namespace hapair::cli {
namespace {

using agent::Guard;
using agent::PoolState;
using agent::Transition;

std::string condition_of(const Transition& row) {
  return row.guard == Guard::always ? "" : std::string(text_of(row.guard));
}

// A colon or a semicolon would end the text of an arrow.
std::string for_mermaid(std::string_view text) {
  std::string out;
  for (const char c : text) out += c == ':' ? std::string("#58;") : c == ';' ? "#59;" : std::string(1, c);
  return out;
}

std::string for_dot(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) out += c == '"' || c == '\\' ? std::string("\\") + c : std::string(1, c);
  return out + "\"";
}

}  // namespace

std::string fsm_text(const Style& style) {
  constexpr std::size_t kIndent = 6;
  std::string out;
  std::optional<PoolState> from;
  for (const Transition& row : agent::transitions()) {
    if (from != row.from) {
      out += fmt::format("{}{}\n", from ? "\n" : "", toned(text_of(row.from), Tone::good, style));
      from = row.from;
    }
    const std::string condition = condition_of(row);
    out += fmt::format("  {}{} -> {}\n", text_of(row.event), condition.empty() ? "" : " [" + condition + "]",
                       toned(text_of(row.to), Tone::good, style));
    out += std::string(kIndent, ' ') + wrapped(row.sentence, kIndent, style.width) + "\n";
  }
  return out;
}

std::string fsm_dot() {
  std::string out =
      "digraph pool {\n"
      "  rankdir=LR;\n"
      "  node [shape=box, style=rounded, fontname=\"sans-serif\"];\n"
      "  edge [fontname=\"sans-serif\", fontsize=10];\n";
  for (const Transition& row : agent::transitions()) {
    const std::string condition = condition_of(row);
    const std::string label = std::string(text_of(row.event)) + (condition.empty() ? "" : " [" + condition + "]");
    out += fmt::format("  {} -> {} [label={}, edgetooltip={}, labeltooltip={}];\n", for_dot(text_of(row.from)),
                       for_dot(text_of(row.to)), for_dot(label), for_dot(row.sentence), for_dot(row.sentence));
  }
  return out + "}\n";
}

std::string fsm_mermaid() {
  std::string out = "stateDiagram-v2\n";
  for (const Transition& row : agent::transitions()) {
    const std::string condition = condition_of(row);
    out += fmt::format("  {} --> {} : {}{}<br/>{}\n", text_of(row.from), text_of(row.to), text_of(row.event),
                       condition.empty() ? "" : " [" + for_mermaid(condition) + "]", for_mermaid(row.sentence));
  }
  return out;
}

Json fsm_json() {
  Json rows = Json::array();
  for (const Transition& row : agent::transitions()) {
    rows.push_back({{"from", text_of(row.from)},
                    {"event", text_of(row.event)},
                    {"guard", text_of(row.guard)},
                    {"to", text_of(row.to)},
                    {"sentence", row.sentence}});
  }
  return {{"transitions", std::move(rows)}};
}

}  // namespace hapair::cli
