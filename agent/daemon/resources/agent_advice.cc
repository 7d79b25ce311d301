#include "agent/daemon/resources/agent_advice.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <pugixml.hpp>
#include <string_view>
#include <utility>

namespace hapair::agent {
namespace {

constexpr Duration kLongestAdvice = std::chrono::hours(1);  // the same limit as for a configured timeout

// Parses a time such as "40", "40s" or "2m"; zero if it is invalid.
Duration advised_time(std::string_view text) {
  using namespace std::chrono_literals;
  static const std::map<std::string_view, Duration> kUnits{
      {"", 1s}, {"s", 1s}, {"sec", 1s}, {"ms", 1ms}, {"msec", 1ms}, {"m", 1min}, {"min", 1min}, {"h", 1h}, {"hr", 1h}};
  std::uint32_t count = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  const auto unit = kUnits.find(text.substr(static_cast<std::size_t>(end - text.data())));
  if (error != std::errc() || unit == kUnits.end()) return {};
  return unit->second * std::min<std::int64_t>(count, kLongestAdvice / unit->second);
}

}  // namespace

AdvisedTimeouts parse_advice(const std::string& metadata) {
  AdvisedTimeouts advice{};
  pugi::xml_document document;
  if (!document.load_buffer(metadata.data(), metadata.size())) return advice;
  for (const pugi::xml_node& node : document.child("resource-agent").child("actions").children("action")) {
    if (node.attribute("depth").as_int() != 0) continue;
    for (const ResourceAction action : {ResourceAction::start, ResourceAction::stop, ResourceAction::monitor}) {
      if (text_of(action) != node.attribute("name").value()) continue;
      Duration& timeout = advice.at(std::to_underlying(action));
      timeout = std::max(timeout, advised_time(node.attribute("timeout").value()));
    }
  }
  return advice;
}

AgentAdvice::AgentAdvice(ProcessRunner& runner, const std::vector<PoolConfig>& pools, const ResourcePlaces& places,
                         std::function<void()> changed)
    : runner_(&runner), changed_(std::move(changed)) {
  learn(pools, places);
}

void AgentAdvice::learn(const std::vector<PoolConfig>& pools, const ResourcePlaces& places) {
  for (const PoolConfig& pool : pools) {
    for (const ResourceConfig& resource : pool.resources) {
      if (resource.kind == ResourceKind::ocf && !unasked_.contains(resource.type) && !advice_.contains(resource.type))
        unasked_[resource.type] = metadata_call(resource, places);
    }
  }
  if (!asking_) ask_next();
}

std::vector<ParameterProblem> AgentAdvice::problems_of(const ResourceConfig& resource) const {
  const auto agent = parameters_.find(resource.type);
  return agent == parameters_.end() ? std::vector<ParameterProblem>() : parameter_problems(resource, agent->second);
}

void AgentAdvice::ask_next() {
  asking_.reset();
  if (unasked_.empty()) return;
  auto next = unasked_.extract(unasked_.begin());
  asking_ = runner_->run(std::move(next.mapped()), [this, type = next.key()](const ProcessResult& result) {
    advice_[type] = parse_advice(result.out);
    if (auto parameters = parse_parameters(result.out)) parameters_[type] = std::move(*parameters);
    if (advice_[type] != AdvisedTimeouts{} || parameters_.contains(type)) changed_();
    ask_next();
  });
}

void AgentAdvice::apply(std::vector<PoolConfig>& pools) const {
  for (PoolConfig& pool : pools) {
    for (ResourceConfig& resource : pool.resources) {
      const auto advice = advice_.find(resource.type);
      if (advice == advice_.end()) continue;
      const std::array timeouts{&resource.start_timeout, &resource.stop_timeout, &resource.monitor_timeout};
      for (std::size_t i = 0; i < timeouts.size(); ++i) {
        if (!resource.timeout_given.at(i)) *timeouts.at(i) = std::max(*timeouts.at(i), advice->second.at(i));
      }
    }
  }
}

}  // namespace hapair::agent
