// The report must print well. It uses no script, external file or mouse interaction, and has light and dark colors.
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <optional>
#include <string_view>

#include "agent/core/model/model.h"
#include "agent/tools/drills/json_fields.h"
#include "agent/tools/drills/report.h"
#include "ccm/base/enum_text.h"

namespace hapair::drills {
namespace {

using cli::Json;

constexpr std::string_view kStyle = R"css(
:root{color-scheme:light dark;--ink:#1c2530;--dim:#5d6b7a;--line:#d5dce4;--page:#fff;--tile:#f4f6f9;--good:#1a7f4b;
--bad:#c0342b;
--here:#2f6fb3;--there:#b3672f;--client:#c0342b;--detect:#6a5acd}
@media (prefers-color-scheme:dark){:root{--ink:#e4e9ef;--dim:#9aa7b5;--line:#35414d;--page:#141a20;--tile:#1d252d;
--good:#4cc38a;
--bad:#ff7a6e;--here:#6caef0;--there:#e3a06a;--client:#ff7a6e;--detect:#a99bf5}}
*{box-sizing:border-box}
body{margin:0;background:var(--page);color:var(--ink);
font:15px/1.5 system-ui,"Segoe UI",Roboto,"DejaVu Sans",sans-serif}
main{max-width:1040px;margin:0 auto;padding:32px 24px 48px}
h1{font-size:26px;line-height:1.25;margin:0 0 4px}h2{font-size:17px;margin:32px 0 8px}
p{margin:4px 0}.dim{color:var(--dim)}
.badge{display:inline-block;border-radius:4px;padding:1px 10px;margin-left:10px;font-size:15px;font-weight:600;
vertical-align:3px;
color:var(--page);background:var(--good)}.badge.bad{background:var(--bad)}
.tiles{display:grid;grid-template-columns:repeat(auto-fit,minmax(150px,1fr));gap:10px;margin:20px 0 4px}
.tile{background:var(--tile);border:1px solid var(--line);border-radius:6px;padding:10px 14px}
.tile b{display:block;font-size:22px;line-height:1.3;font-variant-numeric:tabular-nums}.tile span{color:var(--dim);
font-size:13px}
table{border-collapse:collapse;width:100%;font-size:14px}
th{text-align:left;font-weight:600;color:var(--dim);font-size:13px}
td,th{border-bottom:1px solid var(--line);padding:5px 12px 5px 0;vertical-align:top}
td.n{text-align:right;font-variant-numeric:tabular-nums;white-space:nowrap}td.k{white-space:nowrap}
.good{color:var(--good);font-weight:600}.not{color:var(--bad);font-weight:600}
svg{width:100%;height:auto;display:block;font:12px system-ui,"DejaVu Sans",sans-serif}
svg text{fill:var(--ink)}svg .dim{fill:var(--dim)}svg .in{fill:var(--page)}
.grid{stroke:var(--line);stroke-width:1}.zero{stroke:var(--ink);
stroke-width:1}
.here{fill:var(--here)}.there{fill:var(--there)}.client{fill:var(--client)}.detect{fill:var(--detect)}
th.n{text-align:right}.legend{color:var(--dim);font-size:13px}.legend i:first-child{margin-left:0}
.legend i{display:inline-block;width:11px;height:11px;border-radius:2px;margin:0 5px 0 14px}
@media print{:root{--ink:#000;--dim:#444;--line:#bbb;--page:#fff;--tile:#fff;--good:#1a7f4b;--bad:#b0261e;
--here:#2f6fb3;--there:#b3672f;
--client:#c0342b;--detect:#6a5acd}body{font-size:11px;print-color-adjust:exact;-webkit-print-color-adjust:exact}
main{max-width:none;padding:0}section,tr,.tile{break-inside:avoid}table{font-size:10px}h2{margin-top:18px}
@page{margin:14mm}}
)css";

// A bar of the drawing.
struct Bar {
  std::string name;
  std::string colour;  // a CSS class
  double from = 0;
  double to = 0;
  std::string says;  // the label after it
};

constexpr double kLeft = 232;
constexpr double kWidth = 992;
constexpr double kRow = 22;
constexpr double kTop = 26;

// The grid step: 1, 2 or 5 times a power of ten, such that at most nine steps fit in `span`.
double step_for(double span) {
  double step = std::pow(10, std::floor(std::log10(span / 9)));
  for (const double factor : {1.0, 2.0, 5.0, 10.0}) {
    if (span / (step * factor) <= 9) return step * factor;
  }
  return step * 10;
}

class Drawing {
 public:
  Drawing(double from, double to) : from_(from), to_(to) {}

  void add(const Bar& bar) {
    if (bar.to >= from_ && bar.from <= to_) bars_.push_back(bar);
  }
  // `colour` is a CSS class.
  void add_marks(const std::string& name, const std::string& colour, const std::vector<double>& at) {
    rows_.push_back({name, colour, at});
  }

  [[nodiscard]] std::string svg(const std::string& title) const {
    const double height = kTop + kRow * static_cast<double>(bars_.size() + rows_.size()) + 8;
    std::string out =
        fmt::format("<svg viewBox=\"0 0 1000 {:.0f}\" role=\"img\" aria-label=\"{}\">\n", height, escaped(title));
    const double step = step_for(to_ - from_);
    const auto last = static_cast<int>(std::floor(to_ / step + 0.001));
    for (auto line = static_cast<int>(std::ceil(from_ / step)); line <= last; ++line) {
      const double at = line * step;
      const bool zero = line == 0;
      out += fmt::format("<line class=\"{}\" x1=\"{:.1f}\" x2=\"{:.1f}\" y1=\"{}\" y2=\"{:.0f}\"/>",
                         zero ? "zero" : "grid", x(at), x(at), kTop - 6, height - 6);
      // Right-align a label near the right edge, where a centered one would be cut off.
      out += fmt::format("<text class=\"dim\" text-anchor=\"{}\" x=\"{:.1f}\" y=\"12\">{}</text>\n",
                         x(at) > kWidth - 24 ? "end" : "middle", x(at) > kWidth - 24 ? kWidth + 6 : x(at),
                         zero ? "fault" : axis_text(at, step));
    }
    double y = kTop;
    for (const Row& row : rows_) {
      out += label(row.name, y);
      for (const double at : row.at) {
        if (at < from_ || at > to_) continue;
        out += fmt::format("<rect class=\"{}\" x=\"{:.1f}\" y=\"{:.1f}\" width=\"2.4\" height=\"14\" rx=\"1\"/>",
                           row.colour, x(at) - 1.2, y + 2);
      }
      out += "\n";
      y += kRow;
    }
    for (const Bar& bar : bars_) {
      const double left = x(std::max(bar.from, from_));
      const double right = std::max(x(std::min(bar.to, to_)), left + 2.5);
      out += label(bar.name, y);
      out += fmt::format("<rect class=\"{}\" x=\"{:.1f}\" y=\"{:.1f}\" width=\"{:.1f}\" height=\"14\" rx=\"2\"/>",
                         bar.colour, left, y + 2, right - left);
      // The label goes after the bar if there is room, else inside it, else before it.
      const bool behind = right < kWidth - 74;
      const bool within = !behind && right - left > 74;
      out +=
          fmt::format("<text{} x=\"{:.1f}\" y=\"{:.1f}\" text-anchor=\"{}\">{}</text>\n", within ? " class=\"in\"" : "",
                      behind   ? right + 6
                      : within ? right - 6
                               : left - 6,
                      y + 13.5, behind ? "start" : "end", escaped(bar.says));
      y += kRow;
    }
    return out + "</svg>\n";
  }

 private:
  struct Row {
    std::string name;
    std::string colour;
    std::vector<double> at;
  };
  [[nodiscard]] double x(double ms) const { return kLeft + (ms - from_) / (to_ - from_) * (kWidth - kLeft); }
  static std::string axis_text(double ms, double step) {
    if (step >= 1000) return fmt::format("{:g} s", ms / 1000);
    return fmt::format("{:g} ms", std::round(ms * 1000) / 1000);
  }
  static std::string label(const std::string& name, double y) {
    return fmt::format("<text text-anchor=\"end\" x=\"{}\" y=\"{:.1f}\">{}</text>", kLeft - 10, y + 13.5,
                       escaped(name));
  }

  double from_;
  double to_;
  std::vector<Bar> bars_;
  std::vector<Row> rows_;
};

std::string tile(const std::string& value, const std::string& what) {
  return fmt::format("<div class=\"tile\"><b>{}</b><span>{}</span></div>\n", escaped(value), escaped(what));
}

std::string tiles_of(const Json& drill, const Json& figures) {
  std::string out = "<div class=\"tiles\">\n";
  if (const auto outage = number(figures, "outage_ms")) {
    out += tile(time_text(*outage), "client outage");
  } else if (figures.contains("tries")) {
    out += tile("not recovered", "client outage");
  }
  if (const auto took = number(figures, "verdict_ms")) {
    out += tile(time_text(*took), "to detect the partner as " + text(figures, "verdict"));
  } else {
    out += tile(text(figures, "verdict"), "state of " + text(drill, "partner"));
  }
  double served = 0;
  for (const Json& pool : figures.value("pools", Json::array())) {
    served = std::max(served, number(pool, "served_ms").value_or(0));
  }
  if (served > 0) out += tile(time_text(served), "until its pools were served by " + text(drill, "observer"));
  if (const auto tries = number(figures, "tries")) {
    out += tile(fmt::format("{} of {}", number(figures, "tries_lost").value_or(0), *tries), "client requests failed");
  }
  if (const auto again = number(figures, "protected_again_ms")) {
    out += tile(time_text(*again), "until the pair had recovered");
  }
  return out + "</div>\n";
}

// With `whole`, the drawing extends until the pair is protected again; otherwise until the service answered.
std::string drawing_of(const Json& drill, double from, double to, bool whole) {
  const Json& measured = drill.at("measured");
  const std::string observer = text(drill, "observer");
  Drawing drawing(from, to);
  for (const std::string& node : {observer, text(drill, "partner")}) {
    std::vector<double> at;
    for (const Json& mark : measured.at("marks")) {
      if (text(mark, "node") == node) at.push_back(number(mark, "ms").value_or(0));
    }
    drawing.add_marks("events on " + node, node == observer ? "here" : "there", at);
  }
  for (const Json& phase : measured.at("phases")) {
    const double begin = number(phase, "from_ms").value_or(0);
    const double end = number(phase, "to_ms").value_or(0);
    const std::string name = text(phase, "name");
    const bool detects = name.starts_with("until");
    const bool here = text(phase, "node") == observer;
    drawing.add({name, detects ? "detect" : here ? "here" : "there", begin, end, time_text(end - begin)});
  }
  for (const Json& outage : measured.at("outages")) {
    const double begin = number(outage, "from_ms").value_or(0);
    const auto end = number(outage, "to_ms");
    drawing.add({"client outage", "client", begin, end.value_or(to),
                 end ? time_text(*end - begin) : std::string("not recovered")});
  }
  return drawing.svg(whole ? "the whole drill" : "the failover");
}

// The uncertainty is never zero, because even two readings of one clock differ.
std::string within(std::optional<double> uncertain_ms) { return time_text(std::max(0.1, uncertain_ms.value_or(0))); }

// The time by which the fault was detected, the pools were served and the service answered; at least 50 ms.
double failover_end(const Json& measured) {
  const Json& figures = measured.at("figures");
  double end = std::max({50.0, number(figures, "verdict_ms").value_or(0), number(figures, "answering_ms").value_or(0)});
  for (const Json& pool : figures.value("pools", Json::array())) {
    end = std::max(end, number(pool, "served_ms").value_or(0));
  }
  return end;
}

std::string legend_of(const Json& drill) {
  const auto entry = [](const char* colour, const std::string& what) {
    return fmt::format("<i style=\"background:var(--{})\"></i>{}", colour, escaped(what));
  };
  return "<p class=\"legend\">" + entry("detect", "detection and decision") + entry("here", text(drill, "observer")) +
         entry("there", text(drill, "partner")) + entry("client", "client") + "</p>\n";
}

std::string capitalised(std::string sentence) {
  if (!sentence.empty() && sentence[0] >= 'a' && sentence[0] <= 'z') {
    sentence[0] = static_cast<char>(sentence[0] - 'a' + 'A');
  }
  return sentence;
}

std::string checks_of(const Json& drill) {
  std::string out = "<table><tr><th></th><th>check</th><th>result</th></tr>\n";
  for (const Json& each : drill.at("checks")) {
    const bool ok = each.at("ok").get<bool>();
    out += fmt::format("<tr><td class=\"k {}\">{}</td><td class=\"k\">{}</td><td>{}</td></tr>\n", ok ? "good" : "not",
                       ok ? "ok" : "NOT", escaped(text(each, "name")), escaped(text(each, "text")));
  }
  return out + "</table>\n";
}

std::string records_of(const Json& marks) {
  std::string out = "<table><tr><th class=\"n\">ms</th><th>node</th><th>kind</th><th>event</th></tr>\n";
  for (const Json& mark : marks) {
    const std::string severity = text(mark, "severity");
    out += fmt::format(
        "<tr><td class=\"n\">{:+.1f}</td><td class=\"k\">{}</td><td class=\"k\">{}</td><td{}>{}</td></tr>\n",
        number(mark, "ms").value_or(0), escaped(text(mark, "node")), escaped(text(mark, "kind")),
        severity == agent::Severity::error ? " class=\"not\"" : "", escaped(text(mark, "text")));
  }
  return out + "</table>\n";
}

}  // namespace

std::string report_html(const Json& drill) {
  const Json& measured = drill.at("measured");
  const Json& figures = measured.at("figures");
  const bool ok = drill.value("ok", false);
  const std::string title = fmt::format("Failover drill {} of pair {}", text(drill, "fault"), text(drill, "pair"));
  std::string out = fmt::format(
      "<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\"><meta name=\"viewport\" "
      "content=\"width=device-width\">\n<title>{0}</title>\n<style>{1}</style></head>\n<body><main>\n<h1>{0}<span "
      "class=\"badge{2}\">{3}</span></h1>\n",
      escaped(title), kStyle, ok ? "" : " bad", ok ? "as expected" : "not as expected");
  out += fmt::format("<p>{}.</p>\n<p class=\"dim\">{} UTC, run on {} by {}; drill {}</p>\n",
                     escaped(capitalised(text(drill, "what"))), escaped(text(drill, "began")),
                     escaped(text(drill, "observer")), escaped(text(drill, "by")), escaped(text(drill, "drill")));
  out += tiles_of(drill, figures);
  const double end = failover_end(measured);
  const double over = std::max(number(figures, "protected_again_ms").value_or(0), end);
  const bool moved = !figures.value("pools", Json::array()).empty();
  out += fmt::format("<section><h2>{}</h2>\n{}</section>\n", moved ? "The failover" : "The fault",
                     drawing_of(drill, -0.04 * end, end * 1.08, false) + legend_of(drill));
  if (over > 1.5 * end) {
    out += fmt::format("<section><h2>The whole drill, until the pair had recovered</h2>\n{}</section>\n",
                       drawing_of(drill, -0.02 * over, over * 1.02, true));
  }
  out += "<section><h2>Checks</h2>\n" + checks_of(drill) + "</section>\n";
  const Json earlier = drill.value("earlier", Json::object());
  if (const auto median = number(earlier, "outage_median_ms")) {
    out += fmt::format("<p>Earlier drills of this kind on this pair: {}; outage from {} to {}, median {}.</p>\n",
                       earlier.value("drills", 0), time_text(number(earlier, "outage_least_ms").value_or(0)),
                       time_text(number(earlier, "outage_most_ms").value_or(0)), time_text(*median));
  }
  out += fmt::format(
      "<h2>Events on both nodes</h2>\n"
      "{}<p class=\"dim\">Times are milliseconds since the fault, which is timed to within {}. The clock offset of {} "
      "is known to within {}. hapair {}.</p>\n"
      "</main></body></html>\n",
      records_of(measured.at("marks")), within(number(drill, "fault_uncertain_ms")), escaped(text(drill, "partner")),
      within(number(drill, "clock_uncertain_ms")), escaped(text(drill, "hapair")));
  return out;
}

}  // namespace hapair::drills
