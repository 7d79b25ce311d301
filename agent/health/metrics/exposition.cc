#include "agent/health/metrics/exposition.h"

#include <prometheus/text_serializer.h>

#include <algorithm>
#include <utility>

namespace hapair::metrics {
namespace {

Labels with(Labels labels, const std::string& name, std::string_view value) {
  labels.push_back({name, std::string(value)});
  return labels;
}

}  // namespace

prometheus::ClientMetric& Exposition::series(const Metric& metric, Labels labels) {
  const auto [place, is_new] = places_.try_emplace(metric.name, families_.size());
  if (is_new) families_.push_back({metric.name, metric.help, metric.type, {}});
  prometheus::ClientMetric& added = families_[place->second].metric.emplace_back();
  added.label = always_;
  added.label.insert(added.label.end(), std::make_move_iterator(labels.begin()), std::make_move_iterator(labels.end()));
  return added;
}

void Exposition::add(const Metric& metric, Labels labels, double value) {
  prometheus::ClientMetric& added = series(metric, std::move(labels));
  added.gauge.value = value;
  added.counter.value = value;
}

void Exposition::add(const Metric& metric, Labels labels, const control::v1::Histogram& histogram) {
  prometheus::ClientMetric::Histogram& out = series(metric, std::move(labels)).histogram;
  const int bounds = std::min(histogram.bounds_ns_size(), histogram.counts_size());
  for (int i = 0; i < histogram.counts_size(); ++i) {
    out.sample_count += histogram.counts(i);
    if (i < bounds) {
      out.bucket.push_back({out.sample_count, seconds_of_ns(static_cast<double>(histogram.bounds_ns(i)))});
    }
  }
  out.sample_sum = seconds_of_ns(static_cast<double>(histogram.sum_ns()));
}

void Exposition::add_states(const Metric& metric, const Labels& labels, const std::string& label, const Words& words,
                            std::string_view now) {
  for (const std::string_view word : words) add(metric, with(labels, label, word), word == now ? 1 : 0);
  if (!now.empty() && std::ranges::find(words, now) == words.end()) add(metric, with(labels, label, now), 1);
}

void Exposition::add_counts(const Metric& metric, const Labels& labels, const std::string& label, const Words& words,
                            const Counts& counts) {
  std::map<std::string_view, std::uint64_t> all;
  for (const std::string_view word : words) all[word] = 0;
  for (const auto& [word, count] : counts) all[word] = count;
  for (const auto& [word, count] : all) add(metric, with(labels, label, word), static_cast<double>(count));
}

std::string Exposition::text() const { return prometheus::TextSerializer().Serialize(families_); }

}  // namespace hapair::metrics
