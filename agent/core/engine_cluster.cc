// Arbiter pacemaker: a cluster says which node serves a pool, and this engine does nothing of its own but obey, with
// the proofs that it would ask for otherwise wherever the partner is heard. That the cluster wants a pool here is a
// level: it is pursued until the pool is served, and a pool that runs here without it is stopped.
#include <fmt/core.h>

#include <algorithm>

#include "agent/core/engine.h"

namespace hapair::agent {

using heartbeat::Verdict;

void Engine::command_promote(Instant now, const OperatorCommand& command) {
  if (placement_->decides_takeovers()) {
    return refuse(now, command,
                  "this pair is not managed by Pacemaker (arbiter is not \"pacemaker\"); use hapair takeover");
  }
  if (lifecycle_.offline()) return refuse(now, command, "this node is offline: " + node_reason().text());
  if (lifecycle_.shutting_down()) return refuse(now, command, "this node is shutting down");
  if (command.pools.size() != 1 || command.pools.front() >= pools_.size()) {
    return refuse(now, command, "no such pool");
  }
  const PoolIndex index = command.pools.front();
  PoolMachine& pool = pools_[index];
  const std::string_view name = plan(index).name.view();
  if (poison_.pending())
    return refuse(now, command,
                  fmt::format("{} has ordered this node to stop all pools (poison)", config_.partner.view()));
  if (pool.state() == PoolState::failed) {
    return refuse(now, command, fmt::format("{} failed to stop here and cannot be started: {}", name, pool.reason()));
  }
  if (command.above.value() > kHighestKeptEpoch) {
    return refuse(now, command,
                  fmt::format("epoch {} is out of range for {}; correct the cluster property hapair-epoch-{}",
                              command.above.value(), name, name));
  }
  const bool comes_here = (placement_->order(index) == ClusterOrder::promoted) &&
                          (pool.state() == PoolState::acquiring || pool.state() == PoolState::starting ||
                           pool.state() == PoolState::serving);
  if (comes_here) {
    out_.reply(CommandReply{true, fmt::format("promotion of {} is already requested", name), pool.decision()});
    return;
  }
  placement_->promote(index, command.length ? std::optional<Instant>(now + *command.length) : std::nullopt);
  ownership_.raise_epoch_floor(index, command.above);
  pool.clear_failure();
  pool.open_decision(now, out_.new_decision());
  record(now, Severity::notice, "command", index, pool.decision(),
         fmt::format("{}: promotion requested by {}", name, command.by));
  out_.reply(CommandReply{true, fmt::format("promotion of {} started", name), pool.decision()});
}

void Engine::command_demote(Instant now, const OperatorCommand& command) {
  if (placement_->decides_takeovers()) {
    return refuse(now, command,
                  "this pair is not managed by Pacemaker (arbiter is not \"pacemaker\"); use hapair giveback");
  }
  if (lifecycle_.offline()) return refuse(now, command, "this node is offline: " + node_reason().text());
  if (command.pools.size() != 1 || command.pools.front() >= pools_.size()) {
    return refuse(now, command, "no such pool");
  }
  const PoolIndex index = command.pools.front();
  PoolMachine& pool = pools_[index];
  const std::string_view name = plan(index).name.view();
  if ((placement_->order(index) == ClusterOrder::promoted) || pool.state() == PoolState::failed) {
    pool.open_decision(now, out_.new_decision());
    record(now, Severity::notice, "command", index, pool.decision(),
           fmt::format("{}: demotion requested by {}", name, command.by));
  }
  placement_->demote(index);
  if (pool.state() == PoolState::failed) driver_.fire(now, index, Trigger{PoolEvent::cluster_demote, pool.decision()});
  out_.reply(CommandReply{true, fmt::format("demotion of {} accepted", name), pool.decision()});
}

// What operators ask for elsewhere is asked of the cluster here; true: it was refused.
bool Engine::refuse_for_cluster(Instant now, const OperatorCommand& command) {
  if (placement_->decides_takeovers()) return false;
  const char* instead = nullptr;
  switch (command.kind) {
    case OperatorCommand::Kind::takeover:
    case OperatorCommand::Kind::giveback:
      instead = "move the promoted clone instead (crm resource move, pcs resource move)";
      break;
    case OperatorCommand::Kind::confirm_down:
      instead = "confirm it to the cluster instead (stonith_admin --confirm NODE)";
      break;
    case OperatorCommand::Kind::inhibit:
      instead =
          "set it in the cluster instead (crm maintenance, crm node standby, pcs property set maintenance-mode, pcs "
          "node standby)";
      break;
    case OperatorCommand::Kind::allow:  // what was forbidden before the cluster decided
    case OperatorCommand::Kind::reset_record:
    case OperatorCommand::Kind::promote:
    case OperatorCommand::Kind::demote:
      return false;
  }
  refuse(now, command, fmt::format("Pacemaker manages this pair (arbiter is \"pacemaker\"): {}", instead));
  return true;
}

void Engine::on(Instant now, const ClusterTold& event) {
  out_.log(now, partner_.decision(), msg::ClusterAnswered{event});
}

}  // namespace hapair::agent
