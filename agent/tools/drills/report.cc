#include "agent/tools/drills/report.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <optional>
#include <string_view>

#include "agent/base/os/printable.h"
#include "agent/tools/drills/json_fields.h"
#include "agent/tools/render/text.h"
#include "ccm/base/join.h"

namespace hapair::drills {
namespace {

using cli::Json;

constexpr std::size_t kMaxTextBytes = 4000;
constexpr std::size_t kEnoughEarlier = 3;

void check(Json& drill, const char* name, bool ok, std::string sentence) {
  drill["checks"].push_back({{"name", name}, {"ok", ok}, {"text", std::move(sentence)}});
}

void judge_verdict(Json& drill, const Json& expected, const Json& figures) {
  const Json& words = expected.at("verdicts");
  const std::string found = text(figures, "verdict");
  const std::string partner = text(drill, "partner");
  std::string allowed;
  for (const Json& word : words) append_item(allowed, word.get<std::string>(), " or ");
  const bool meant = std::find(words.begin(), words.end(), Json(found)) != words.end();
  check(drill, "verdict", meant, fmt::format("{} was detected as {}; expected: {}", partner, found, allowed));
  const auto at_most = number(expected, "verdict_at_most_ms");
  const auto took = number(figures, "verdict_ms");
  if (!meant || !at_most || !took) return;
  check(drill, "verdict in time", *took <= *at_most,
        fmt::format("after {}; expected: {} with regular heartbeats, at most {}", time_text(*took),
                    time_text(number(expected, "verdict_ms").value_or(0)), time_text(*at_most)));
}

void judge_pools(Json& drill, const Json& expected, const Json& figures) {
  const std::string node = text(drill, "observer");
  const std::string wanted = text(expected, "pools");
  const Json moved = figures.value("pools", Json::array());
  if (wanted == "stay") {
    check(drill, "pools stay", moved.empty(),
          moved.empty() ? "no pool moved, as expected" : fmt::format("{} took over a pool; expected: no move", node));
    return;
  }
  std::size_t served = 0;
  std::string reported;
  for (const Json& pool : moved) {
    const auto at = number(pool, "served_ms");
    if (at) ++served;
    append_item(reported,
                fmt::format("{} {} (permit {})", text(pool, "pool"),
                            at ? "after " + time_text(*at) : std::string("not served"), text(pool, "permit")));
  }
  const std::size_t count = expected.value("pool_count", std::size_t{0});
  check(drill, "pools served", served == count,
        fmt::format("{} serves {} of {} pools of {}{}{}", node, served, count, text(drill, "partner"),
                    reported.empty() ? "" : ": ", reported));
}

void judge_client(Json& drill, const Json& expected, const Json& figures) {
  const auto tries = number(figures, "tries");
  if (!tries) return;
  const double lost = number(figures, "tries_lost").value_or(0);
  const double outage = number(figures, "outage_ms").value_or(0);
  const double late = number(figures, "tries_late").value_or(0);
  if (text(expected, "pools") == "stay" && !expected.value("felt", false)) {
    check(drill, "clients undisturbed", lost == 0,
          fmt::format("{} of {} client requests failed, and {} were slow", lost, *tries, late));
    return;
  }
  const Json outages = drill.at("measured").value("outages", Json::array());
  const bool over = outages.empty() || !outages.back().at("to_ms").is_null();
  check(drill, "service answers again", over,
        over ? fmt::format("client outage of {}; {} of {} requests failed, and {} were slow", time_text(outage), lost,
                           *tries, late)
             : "the service did not recover");
}

// Returns the largest value of `key` among the drill's figures and those of its pools.
std::optional<double> figure(const Json& drill, const char* key) {
  const Json& figures = drill.at("measured").at("figures");
  auto latest = number(figures, key);
  for (const Json& pool : figures.value("pools", Json::array())) latest = std::max(latest, number(pool, key));
  // Count the giveback from the moment at which the fault was undone.
  if (latest && key == std::string_view("home_again_ms")) *latest -= number(drill, "undone_ms").value_or(0);
  return latest;
}

struct Compared {
  const char* key;
  const char* check;
  const char* words;
};
constexpr std::array<Compared, 4> kCompared{
    {{"outage_ms", "as before", "client outage of"},
     {"verdict_ms", "verdict as before", "the fault was detected after"},
     {"served_ms", "served as before", "the pools were served after"},
     {"home_again_ms", "home as before", "after the undo, the pools were home again in"}}};

void judge_against_earlier(Json& drill, const std::vector<Json>& earlier) {
  drill["earlier"] = {{"drills", earlier.size()}};
  for (const Compared& one : kCompared) {
    std::vector<double> before;
    for (const Json& other : earlier) {
      if (const auto ms = figure(other, one.key)) before.push_back(*ms);
    }
    const auto now = figure(drill, one.key);
    if (before.empty() || !now) continue;
    std::ranges::sort(before);
    const double median = before[before.size() / 2];
    if (one.key == std::string_view("outage_ms")) {
      drill["earlier"]["outage_median_ms"] = median;
      drill["earlier"]["outage_least_ms"] = before.front();
      drill["earlier"]["outage_most_ms"] = before.back();
    }
    if (before.size() < kEnoughEarlier) continue;
    // Fail if the time exceeds both twice the median and the median plus 100 ms.
    check(drill, one.check, *now <= std::max(2 * median, median + 100),
          fmt::format("{} {}; in {} earlier drills {} to {}, median {}", one.words, time_text(*now), before.size(),
                      time_text(before.front()), time_text(before.back()), time_text(median)));
  }
}

}  // namespace

std::string time_text(double ms) {
  if (std::abs(ms) < 10) return fmt::format("{:.1f} ms", ms);
  return std::abs(ms) < 10'000 ? fmt::format("{:.0f} ms", ms) : fmt::format("{:.1f} s", ms / 1000);
}

std::string escaped(const std::string& raw) {
  std::string out;
  for (const char c : agent::printable_line(raw, kMaxTextBytes)) {
    switch (c) {
      case '&':
        out += "&amp;";
        break;
      case '<':
        out += "&lt;";
        break;
      case '>':
        out += "&gt;";
        break;
      case '"':
        out += "&quot;";
        break;
      case '\'':
        out += "&#39;";
        break;
      default:
        out += c;
    }
  }
  return out;
}

void judge(Json& drill, const std::vector<Json>& earlier) {
  const Json expected = drill.at("expected");
  const Json figures = drill.at("measured").at("figures");
  const std::string problem = text(drill, "problem");
  drill["checks"] = Json::array();
  check(drill, "fault made and undone", problem.empty(), problem.empty() ? text(drill, "what") : problem);
  if (const Json watchdog = drill.value("watchdog", Json()); watchdog.is_object())
    check(drill, "watchdog resets", watchdog.value("ok", false), text(watchdog, "text"));
  if (const Json device = drill.value("power_device", Json()); device.is_object())
    check(drill, "power device", device.value("ok", false), text(device, "text"));
  if (figures.value("shut_down", false)) {
    check(drill, "power cut", false,
          text(drill, "partner") +
              " shut down cleanly, so the device may only press its power button, which would not stop a hung node; "
              "check the BMC's settings");
  }
  judge_verdict(drill, expected, figures);
  judge_pools(drill, expected, figures);
  judge_client(drill, expected, figures);
  const Json missing = drill.value("not_protected", Json::array());
  std::string sentences;
  for (const Json& sentence : missing) append_item(sentences, sentence.get<std::string>(), "; ");
  check(drill, "protected again", missing.empty(),
        missing.empty() ? fmt::format("both nodes are healthy and every pool is on its home node, {} after the fault",
                                      time_text(number(figures, "protected_again_ms").value_or(0)))
                        : sentences);
  judge_against_earlier(drill, earlier);
  const Json& checks = drill.at("checks");
  drill["ok"] = std::all_of(checks.begin(), checks.end(), [](const Json& each) { return each.at("ok").get<bool>(); });
}

std::string report_text(const Json& drill) {
  std::string out = fmt::format("drill {} of pair {}: {}\n  {}\n\n", text(drill, "drill"), text(drill, "pair"),
                                drill.value("ok", false) ? "as expected" : "NOT as expected", text(drill, "what"));
  for (const Json& each : drill.at("checks")) {
    out += fmt::format("  {} {}  {}\n", each.at("ok").get<bool>() ? "ok " : "NOT", cli::padded(text(each, "name"), 21),
                       text(each, "text"));
  }
  const Json earlier = drill.value("earlier", Json::object());
  if (const auto median = number(earlier, "outage_median_ms")) {
    out += fmt::format("\n  earlier drills of this kind: {}, median outage {}\n", earlier.value("drills", 0),
                       time_text(*median));
  }
  return out;
}

// One test case for each expectation, as Jenkins, GitLab and others read it.
std::string report_junit(const Json& drill) {
  const Json& checks = drill.at("checks");
  const auto failures =
      std::count_if(checks.begin(), checks.end(), [](const Json& each) { return !each.at("ok").get<bool>(); });
  const double seconds = drill.value("took_ms", 0.0) / 1000;
  const std::string name = escaped("hapair drill " + text(drill, "fault"));
  std::string out = fmt::format(
      "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n  <testsuite name=\"{}\" tests=\"{}\" failures=\"{}\" "
      "errors=\"0\" skipped=\"0\" time=\"{:.3f}\" timestamp=\"{}\" hostname=\"{}\">\n",
      name, checks.size(), failures, seconds, escaped(text(drill, "began")), escaped(text(drill, "observer")));
  for (const Json& each : checks) {
    const std::string head =
        fmt::format("    <testcase classname=\"hapair.drill.{}.{}\" name=\"{}\" time=\"0\"",
                    escaped(text(drill, "pair")), escaped(text(drill, "fault")), escaped(text(each, "name")));
    const std::string output_text = escaped(text(each, "text"));
    out += each.at("ok").get<bool>()
               ? fmt::format("{}>\n      <system-out>{}</system-out>\n    </testcase>\n", head, output_text)
               : fmt::format("{}>\n      <failure message=\"{}\">{}</failure>\n    </testcase>\n", head, output_text,
                             output_text);
  }
  return out + "  </testsuite>\n</testsuites>\n";
}

}  // namespace hapair::drills
