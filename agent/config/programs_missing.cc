#include "agent/config/programs_missing.h"

#include <fmt/core.h>

#include "agent/types/type_name.h"

namespace hapair::agent {
namespace {

class Missing {
 public:
  explicit Missing(const ccm::ConfigSource& source) : source_(&source) {}
  void look_for(const std::string& key, const std::string& program, const std::string& without) {
    const std::string why = why_not_runnable(program);
    if (!why.empty()) sentences_.push_back(source_->remark(key, fmt::format("{} {}: {}", program, why, without)));
  }
  std::vector<std::string> take() { return std::move(sentences_); }

 private:
  const ccm::ConfigSource* source_;
  std::vector<std::string> sentences_;
};

void look_for_vetoes(const PoolConfig& pool, std::size_t place, Missing& missing) {
  for (std::size_t i = 0; i < pool.vetoes.size(); ++i) {
    missing.look_for(
        fmt::format("pools[{}].vetoes[{}].program", place, i), pool.vetoes[i].program.front(),
        fmt::format("until it can be run, veto {} blocks every planned move of {} (--ignore-vetoes overrides it)",
                    pool.vetoes[i].name, pool.name.view()));
  }
}

void look_for_clusters(const PacemakerConfig& pacemaker, Missing& missing) {
  missing.look_for("pacemaker.stonith_admin", pacemaker.stonith_admin,
                   "until it can be run, hapair cannot report the partner as down or request fencing (Debian package "
                   "pacemaker-cli-utils)");
  if (!pacemaker.look_at_once) return;
  missing.look_for("pacemaker.corosync_cmapctl", pacemaker.cmapctl,
                   "until it can be run, hapair cannot force a membership check, so failover waits for Corosync's "
                   "token timeout (Debian package corosync)");
}

}  // namespace

std::vector<std::string> programs_missing(const AgentConfig& config) {
  Missing missing(config.source);
  for (std::size_t i = 0; i < config.alerts.size(); ++i) {
    missing.look_for(fmt::format("alerts[{}].path", i), config.alerts[i].path,
                     "until it can be run, this alert agent receives no alerts");
  }
  for (std::size_t i = 0; i < config.pools.size(); ++i) look_for_vetoes(config.pools[i], i, missing);
  for (std::size_t i = 0; i < config.pools.size(); ++i) {
    if (config.pools[i].ping_targets.empty()) continue;
    missing.look_for(fmt::format("pools[{}].ping_targets", i), config.places.ping_program,
                     "until it can be run, these targets are not checked (Debian package iputils-ping)");
  }
  if (config.arbiter == ArbiterKind::pacemaker) look_for_clusters(config.pacemaker, missing);
  return missing.take();
}

}  // namespace hapair::agent
