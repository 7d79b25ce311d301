#include "agent/tools/cli/setup/pool_checks.h"

#include <fmt/core.h>
#include <unistd.h>

#include <array>
#include <map>
#include <optional>
#include <string_view>

#include "agent/base/os/run_to_end.h"
#include "agent/base/os/secrets.h"
#include "agent/daemon/resources/agent_advice.h"
#include "agent/daemon/resources/agent_parameters.h"
#include "agent/daemon/resources/resource_call.h"
#include "agent/daemon/resources/systemd_unit.h"
#include "agent/types/other/other_setup.h"
#include "agent/types/resource_type.h"

namespace hapair::cli {
namespace {

using agent::ResourceAction;
using agent::ResourceConfig;

constexpr int kMaxValidations = 32;

class ResourceChecker {
 public:
  ResourceChecker(const agent::AgentConfig& config, bool validates) : config_(config), validates_(validates) {
    places_.ocf_root = config.places.ocf_root;
  }

  CheckFindings run() {
    for (std::size_t p = 0; p < config_.pools.size(); ++p) {
      for (std::size_t r = 0; r < config_.pools[p].resources.size(); ++r) {
        key_ = fmt::format("pools[{}].resources[{}].", p, r);
        const ResourceConfig& resource = config_.pools[p].resources[r];
        if (resource.kind == agent::ResourceKind::ocf) check_agent(config_.pools[p], resource);
        if (resource.kind == agent::ResourceKind::systemd) check_unit(resource);
      }
    }
    return std::move(found_);
  }

 private:
  struct Metadata {
    std::optional<agent::AgentParameters> parameters;
    agent::AdvisedTimeouts advice;
  };

  void problem(std::string_view key, const std::string& text) {
    found_.problems.push_back(config_.source.remark(key_ + std::string(key), text));
  }
  void warn(std::string_view key, const std::string& text) {
    found_.warnings.push_back(config_.source.remark(key_ + std::string(key), text));
  }

  const Metadata& metadata_of(const ResourceConfig& resource) {
    if (const auto known = metadata_.find(resource.type); known != metadata_.end()) return known->second;
    const std::string text = agent::run_to_end(agent::metadata_call(resource, places_)).out;
    return metadata_[resource.type] = {agent::parse_parameters(text), agent::parse_advice(text)};
  }

  void check_agent(const agent::PoolConfig& pool, const ResourceConfig& resource) {
    if (!pacemaker_agent_remedy(resource).empty()) return;
    const Metadata& metadata = metadata_of(resource);
    if (!metadata.parameters) return;
    const auto problems = agent::parameter_problems(resource, *metadata.parameters);
    for (const agent::ParameterProblem& each : problems) problem(each.key, each.text);
    if (metadata.parameters->promotable)
      warn("type",
           resource.type + " can be promoted, but hapair only starts and stops it; make sure that this is enough");
    check_timeouts(resource, metadata.advice);
    if (validates_ && problems.empty() && agent::type_of(resource).traits.validates &&
        ++validations_ <= kMaxValidations)
      validate(pool, resource);
  }

  // Agents advise generous timeouts, so warn only below 1/20 of the advice. Such a value was usually meant as seconds.
  void check_timeouts(const ResourceConfig& resource, const agent::AdvisedTimeouts& advice) {
    constexpr int kImplausibleShare = 20;
    const std::array given{resource.start_timeout, resource.stop_timeout, resource.monitor_timeout};
    for (std::size_t i = 0; i < given.size(); ++i) {
      if (!resource.timeout_given.at(i) || given.at(i) * kImplausibleShare >= advice.at(i)) continue;
      warn(fmt::format("{}_timeout_ms", text_of(static_cast<ResourceAction>(i))),
           fmt::format("{:g} ms is far below the {:g} s that {} advises, so a slow action would count as a failure; "
                       "raise it or remove the key",
                       ms_of(given.at(i)), ms_of(advice.at(i)) / 1000, resource.type));
    }
  }

  // A failed validate-all is only a warning, because the result depends on this node's current state.
  void validate(const agent::PoolConfig& pool, const ResourceConfig& resource) {
    if (::geteuid() != 0) return;
    agent::ProcessSpec call = agent::call_of(pool, resource, ResourceAction::monitor, Duration{}, places_);
    call.argv.back() = "validate-all";
    call.timeout = std::chrono::seconds(20);
    const agent::ProcessResult result =
        agent::without_secrets(agent::run_to_end(std::move(call)), agent::secrets_among(resource.parameters));
    if (!result.succeeded())
      warn("parameters", fmt::format("{} could not start on this node now: {}", resource.type,
                                     agent::objection_of(result, "validate-all")));
  }

  void check_unit(const ResourceConfig& resource) {
    const agent::ProcessResult shown = agent::run_to_end(agent::systemctl_call(
        {"show", "--property=LoadState", "--", resource.unit}, std::chrono::seconds(20), places_));
    const std::string state = agent::property_in(shown.out, "LoadState");
    if (state.empty()) return warn("type", resource.unit + " was not checked, because systemd does not answer");
    if (state != "loaded")
      return problem("type",
                     fmt::format("systemd reports {} as {}; install or correct the unit", resource.unit, state));
  }

  const agent::AgentConfig& config_;
  agent::ResourcePlaces places_;
  CheckFindings found_;
  std::string key_;  // the configuration key of the current resource
  std::map<std::string, Metadata> metadata_;
  bool validates_;
  int validations_ = 0;
};

}  // namespace

CheckFindings check_resources(const agent::AgentConfig& config, bool validates) {
  return ResourceChecker(config, validates).run();
}

}  // namespace hapair::cli
