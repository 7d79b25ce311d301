#include "agent/rules/config_rules.h"

#include <fmt/core.h>
#include <algorithm>
#include <iterator>
#include <set>
#include "agent/rules/disk_name_rules.h"
#include "agent/rules/disk_record.h"
#include "agent/rules/fence_option_rules.h"
#include "agent/rules/trust_rules.h"
#include "agent/rules/unmapped_paths.h"
#include "agent/types/other/other_setup.h"
#include "agent/types/outside/outside_uses.h"
#include "agent/types/pool_usages.h"
#include "agent/types/setup/type_setup.h"
#include "ccm/base/escape.h"

namespace hapair::agent {
namespace {

// Agents that cannot work here, or not in two pools.
void check_agent_kinds(const AgentConfig& config, std::vector<std::string>& problems) {
  std::map<std::string, PoolName> node_wide;  // by type: the first pool that uses it
  for (std::size_t p = 0; p < config.pools.size(); ++p) {
    const PoolConfig& pool = config.pools[p];
    for (std::size_t r = 0; r < pool.resources.size(); ++r) {
      const ResourceConfig& resource = pool.resources[r];
      const auto refuse = [&](const std::string& text) {
        problems.push_back(config.source.remark(fmt::format("pools[{}].resources[{}].type", p, r), text));
      };
      if (const std::string_view remedy = cli::pacemaker_agent_remedy(resource); !remedy.empty())
        refuse(fmt::format("{} works only as a Pacemaker resource; {}", resource.type, remedy));
      if (!type_of(resource).traits.node_wide) continue;
      if (const PoolName& first = node_wide.try_emplace(resource.type, pool.name).first->second; first != pool.name)
        refuse(fmt::format(
            "{} controls the whole node's service, so moving {} would stop it for {}; use it in one pool only",
            resource.type, pool.name.view(), first.view()));
    }
  }
}

std::string with_remedy(const cli::OutsideUse& use, Repairs repairs) {
  if (!use.repairable()) return use.text + "; " + use.manual_remedy;
  return use.text + (repairs == Repairs::by_prepare ? "; run: hapair prepare" : "; to correct that, add --repair");
}

// A planned configuration is written before its node can be prepared.
void check_outside_uses(const AgentConfig& config, const RuleOptions& options, cli::CheckFindings& found) {
  if (options.depth == cli::ReviewDepth::file) return;
  const bool planned = options.depth == cli::ReviewDepth::planned;
  const bool prepares_next = planned || options.repairs != Repairs::by_prepare;
  for (const cli::OutsideUse& use :
       cli::find_outside_uses(config.pair, config.pools, options.members, cli::KernelTargets::read)) {
    if (use.repairable() && (options.repairs == Repairs::requested || (use.routine && prepares_next))) continue;
    const std::string key = fmt::format("pools[{}].resources[{}]", use.resource.pool, use.resource.resource);
    (use.repairable() && planned ? found.warnings : found.problems)
        .push_back(config.source.remark(key, with_remedy(use, options.repairs)));
  }
}

// The other commands prepare the node themselves.
void check_preparation(const AgentConfig& config, const RuleOptions& options, std::vector<std::string>& warnings) {
  if (options.depth != cli::ReviewDepth::node || options.repairs != Repairs::by_prepare) return;
  for (const cli::PreparationStep& step : cli::pending_preparation(config.pair, config.pools)) {
    if (step.urgent) warnings.push_back("run hapair prepare, to " + step.what);
  }
}

}  // namespace

RuleFindings check_rules(const AgentConfig& config, const RuleOptions& options) {
  RuleFindings result{cli::check_types(config.pair, config.pools, config.source, config.state_dir, options.depth),
                      find_conflicts(config.pair, config.pools, options.members),
                      find_served_storage(config.pools, options.members, options.active_pools)};
  std::vector<std::string>& problems = result.found.problems;
  const auto refuse = [&](ResourceId id, const std::string& text) {
    problems.push_back(config.source.remark(fmt::format("pools[{}].resources[{}]", id.pool, id.resource), text));
  };
  check_preparation(config, options, result.found.warnings);
  check_agent_kinds(config, problems);
  for (const auto& [resource, text] : find_unmapped_paths(config.pools, options.members)) refuse(resource, text);
  for (const Conflict& conflict : result.conflicts)
    refuse(conflict.later.resource.value_or(ResourceId{}), conflict.text);
  for (const ServedStorage::Outside& use : result.storage.outside) refuse(use.resource, use.text);
  for (const VolatileCache& cache : find_volatile_caches(config.pools, options.caches)) {
    if (cache.refused) refuse(cache.resource, cache.text);
  }
  std::ranges::move(kernel_disk_names(config), std::back_inserter(problems));
  check_outside_uses(config, options, result.found);
  std::ranges::move(reused_disk_numbers(config, {}), std::back_inserter(problems));
  std::ranges::move(changeable_files(config), std::back_inserter(problems));
  std::ranges::move(pools_open_to_a_resume(config), std::back_inserter(problems));
  check_fence_options(config, options.expected_files, result.found);
  return result;
}

RuleFindings check_active_rules(const AgentConfig& config, const ToolReports& reports) {
  RuleFindings result = check_rules(config, {.members = reports.members, .caches = reports});
  for (const cli::OutsideUse& use :
       cli::find_outside_uses(config.pair, config.pools, reports.members, cli::KernelTargets::skip))
    result.storage.outside.push_back({use.resource, with_remedy(use, Repairs::by_prepare), use.keeps_mounted});
  return result;
}

std::vector<std::string> problems_beside_storage(const RuleFindings& rules) {
  std::set<std::string> reported;
  for (const Conflict& conflict : rules.conflicts) reported.insert(escaped(conflict.text));
  for (const ServedStorage::Outside& use : rules.storage.outside) reported.insert(escaped(use.text));
  std::vector<std::string> problems;
  for (const std::string& problem : rules.found.problems) {
    if (!reported.contains(sentence_of(problem))) problems.push_back(problem);
  }
  return problems;
}

std::string sentence_of(const std::string& problem) {
  for (const char* section : {": pools[", ": fencing.", ": alerts["}) {
    const std::size_t key = problem.find(section);
    const std::size_t end = key == std::string::npos ? key : problem.find(": ", key + 1);
    if (end != std::string::npos) return problem.substr(end + 2);
  }
  const std::size_t end = problem.find(": ");
  return problem.starts_with('/') && end != std::string::npos ? problem.substr(end + 2) : problem;
}

std::vector<std::string> new_problems(const std::vector<std::string>& old, const std::vector<std::string>& problems) {
  std::multiset<std::string> known;
  for (const std::string& problem : old) known.insert(sentence_of(problem));
  std::vector<std::string> fresh;
  for (const std::string& problem : problems) {
    if (known.extract(sentence_of(problem)).empty()) fresh.push_back(problem);
  }
  return fresh;
}

}  // namespace hapair::agent
