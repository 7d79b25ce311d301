#include "agent/tools/cli/apply/job_entries.h"

#include <fmt/core.h>

#include <algorithm>

#include "agent/base/os/text.h"
#include "agent/types/job/job_type.h"
#include "agent/types/setup/plan_text.h"
#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

// The name has the pool beside it wherever it is shown, so an instance with the pool's name is left out.
std::string new_job_name(const agent::PoolConfig& pool, const std::string& timer) {
  constexpr std::size_t kLongestStem = 24;
  constexpr std::string_view kOwnPrefix = "hapair-";
  std::string unit = timer.substr(0, timer.rfind('.'));
  if (unit.ends_with("@" + pool.name.text())) unit.resize(unit.rfind('@'));
  std::string stem = "job-" + in_lower_case(unit.substr(unit.starts_with(kOwnPrefix) ? kOwnPrefix.size() : 0));
  std::ranges::replace_if(stem, [](char c) { return !letters_and({&c, 1}, ""); }, '-');
  stem.resize(std::min(stem.size(), kLongestStem));
  std::string name = stem;
  for (int number = 2; std::ranges::count(pool.resources, name, &agent::ResourceConfig::name) > 0; ++number)
    name = fmt::format("{}-{}", stem, number);
  return name;
}

// It does not follow the servers and addresses, so it starts and stops beside them.
std::string job_entry(const agent::PoolConfig& pool, const std::string& timer, const agent::ParameterList& parameters) {
  std::string after;
  for (const agent::ResourceConfig& resource : pool.resources) {
    if (agent::precedes_jobs(resource)) append_item(after, in_json(resource.name));
  }
  std::string members = "\"timer\": " + in_json(timer);
  for (const auto& [name, value] : parameters) {
    if (!value.empty()) append_item(members, in_json(name) + ": " + in_json(value));
  }
  return fmt::format(R"(        {{"name": {}, "type": "{}", "after": [{}], "parameters": {{{}}}}})",
                     in_json(new_job_name(pool, timer)), agent::kJobType, after, members);
}

}  // namespace

std::expected<JobEntries, Failure> JobEntries::of(const PairContact& pair, const std::string& pool) {
  const agent::PoolList& pools = pair.config.pools;
  const auto found = std::ranges::find_if(pools, [&pool](const auto& each) { return each.name.view() == pool; });
  if (found == pools.end())
    return std::unexpected(Failure{Exit::failed, "there is no pool " + pool + "; see hapair pool list"});
  return JobEntries(*found, static_cast<std::size_t>(found - pools.begin()), pair.text);
}

std::optional<std::size_t> JobEntries::position_of(const std::string& timer) const {
  const auto job = std::ranges::find_if(pool_->resources, [&timer](const agent::ResourceConfig& each) {
    return each.type == agent::kJobType && each.parameter("timer") == timer;
  });
  if (job == pool_->resources.end()) return std::nullopt;
  return static_cast<std::size_t>(job - pool_->resources.begin());
}

void JobEntries::set(const std::string& timer, const agent::ParameterList& parameters) {
  const auto position = position_of(timer);
  if (!position) return file_.append(resources_, job_entry(*pool_, timer, parameters));
  for (const auto& [name, value] : parameters) {
    if (!value.empty()) set_parameter(*position, name, in_json(value));
  }
}

void JobEntries::remove(const std::string& timer) {
  const auto position = position_of(timer);
  if (!position) return;
  TextPath path = resources_;
  path.push_back(std::to_string(*position));
  file_.erase(path);
}

void JobEntries::set_parameter(std::size_t resource, const std::string& name, const std::string& value) {
  TextPath path = resources_;
  path.insert(path.end(), {std::to_string(resource), "parameters", name});
  file_.set(path, value);
}

}  // namespace hapair::cli
