// Collects one page of metrics, which prometheus-cpp formats.
#pragma once

#include <prometheus/metric_family.h>

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "proto/control.pb.h"

namespace hapair::metrics {

// Names follow node_exporter and ha_cluster_exporter: base units, _total for counters, and _info.
struct Metric {
  const char* name;
  const char* help;
  prometheus::MetricType type = prometheus::MetricType::Gauge;
};
using Labels = std::vector<prometheus::ClientMetric::Label>;
using Words = std::vector<std::string_view>;
using Counts = google::protobuf::Map<std::string, std::uint64_t>;

class Exposition {
 public:
  // Every series gets the labels in `always`.
  explicit Exposition(Labels always) : always_(std::move(always)) {}

  void add(const Metric& metric, Labels labels, double value);
  void add(const Metric& metric, Labels labels, const control::v1::Histogram& histogram);
  // One series per state: 1 for the current one and 0 for the others. An unknown state from a newer hapaird is added.
  void add_states(const Metric& metric, const Labels& labels, const std::string& label, const Words& words,
                  std::string_view now);
  // One series per name, including those with a count of zero.
  void add_counts(const Metric& metric, const Labels& labels, const std::string& label, const Words& words,
                  const Counts& counts);

  [[nodiscard]] std::string text() const;

 private:
  prometheus::ClientMetric& series(const Metric& metric, Labels labels);

  Labels always_;
  std::vector<prometheus::MetricFamily> families_;
  std::map<std::string_view, std::size_t> places_;  // indexes into families_, by name
};

// The names of an enum's values from 0 through `last`.
template <class Enum>
Words label_values(Enum last) {
  Words words;
  for (int i = 0; i <= static_cast<int>(last); ++i) words.push_back(text_of(static_cast<Enum>(i)));
  return words;
}

inline double seconds_of_ns(double ns) { return ns / 1e9; }

}  // namespace hapair::metrics
