// Arbiter pacemaker: a cluster says which node serves a pool, and this engine does nothing of its own but obey, with
// the proofs that it would ask for otherwise wherever the partner is heard. That the cluster wants a pool here is a
// level: it is pursued until the pool is served, and a pool that runs here without it is stopped.
#include <fmt/core.h>

#include <algorithm>

#include "agent/core/engine.h"

namespace hapair::agent {

using heartbeat::Verdict;

void Engine::command_promote(Instant now, const OperatorCommand& command) {
  if (!config_.policy.cluster_decides) {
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
  const bool comes_here =
      extra(pool).ordered && (pool.state() == PoolState::acquiring || pool.state() == PoolState::starting ||
                              pool.state() == PoolState::serving);
  if (comes_here) {
    out_.reply(CommandReply{true, fmt::format("promotion of {} is already requested", name), pool.decision()});
    return;
  }
  extra(pool).ordered = true;
  extra(pool).unwanted = false;
  extra(pool).order_until.reset();
  if (command.length) extra(pool).order_until = now + *command.length;
  ownership_.raise_epoch_floor(index, command.above);
  pool.clear_failure();
  pool.open_decision(now, out_.new_decision());
  record(now, Severity::notice, "command", index, pool.decision(),
         fmt::format("{}: promotion requested by {}", name, command.by));
  out_.reply(CommandReply{true, fmt::format("promotion of {} started", name), pool.decision()});
}

void Engine::command_demote(Instant now, const OperatorCommand& command) {
  if (!config_.policy.cluster_decides) {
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
  if (extra(pool).ordered || pool.state() == PoolState::failed) {
    pool.open_decision(now, out_.new_decision());
    record(now, Severity::notice, "command", index, pool.decision(),
           fmt::format("{}: demotion requested by {}", name, command.by));
  }
  extra(pool).ordered = false;
  extra(pool).unwanted = true;
  extra(pool).order_until.reset();
  if (pool.state() == PoolState::failed) fire(now, index, PoolEvent::cluster_demote, pool.decision());
  out_.reply(CommandReply{true, fmt::format("demotion of {} accepted", name), pool.decision()});
}

// What operators ask for elsewhere is asked of the cluster here; true: it was refused.
bool Engine::refuse_for_cluster(Instant now, const OperatorCommand& command) {
  if (!config_.policy.cluster_decides) return false;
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

// Whether the cluster's order is a proof where the partner cannot be asked. Evidence that its kernel runs on and may
// have the pool stands against it: of the two this node yields, and waits for the cluster's fence to be seen, or for
// its agent to speak.
bool Engine::cluster_vouches(PoolIndex index) const {
  if (partner_.responds()) return false;
  switch (partner_.verdict()) {
    case Verdict::unreachable:
    case Verdict::interconnect_lost:  // the cluster has links of its own
    case Verdict::unproven:
    case Verdict::panicked:
    case Verdict::rebooted:
      return true;
    case Verdict::unknown:  // this node's own CCM is not there: it sees nothing
    case Verdict::alive:    // it is about to speak
    case Verdict::storage_stalled:
      return false;
    case Verdict::agent_hung:
    case Verdict::hung:
    case Verdict::ccm_gone:
    case Verdict::ccm_restarted:
    case Verdict::leaving:
      return partner_had_nothing(index);
  }
  return false;
}

// What the partner's agent said last, while its kernel runs on: before anything of a pool is started it is shown as
// acquiring, so one that was shown at rest has started nothing since. Of an agent that is offline, or has not spoken,
// or knows no such pool, nothing follows.
bool Engine::partner_had_nothing(PoolIndex index) const {
  const PartnerPool* partner = partner_.pool(index);
  if (partner == nullptr || partner_.view()->node_state == NodeState::offline) return false;
  switch (partner->state) {
    case PoolState::unsettled:
    case PoolState::elsewhere:
    case PoolState::asking:
    case PoolState::requesting:
    case PoolState::released:
      return true;
    case PoolState::probing:
    case PoolState::claiming:
    case PoolState::fencing:
    case PoolState::acquiring:
    case PoolState::starting:
    case PoolState::serving:
    case PoolState::stopping:
    case PoolState::releasing:
    case PoolState::failed:
      return false;
  }
  return false;
}

bool Engine::follow_cluster(Instant now, PoolIndex index) {
  if (!config_.policy.cluster_decides) return false;
  PoolMachine& pool = pools_[index];
  if (extra(pool).order_until && now >= *extra(pool).order_until) {
    extra(pool).order_until.reset();
    extra(pool).ordered = false;
    record(now, Severity::warning, "order-over", index, pool.decision(),
           fmt::format("{}: promotion timed out and is cancelled ({}: {})", plan(index).name.view(),
                       text_of(pool.state()), pool.reason()));
  }
  switch (pool.state()) {
    case PoolState::asking:
    case PoolState::requesting:
    case PoolState::starting:
    case PoolState::serving:
      return !extra(pool).ordered && fire(now, index, PoolEvent::cluster_demote, pool.decision());
    case PoolState::fencing:
      return extra(pool).ordered && cluster_vouches(index) &&
             fire(now, index, PoolEvent::cluster_vouches, pool.decision());
    case PoolState::unsettled:
    case PoolState::elsewhere:
    case PoolState::released: {
      if (!extra(pool).ordered || lifecycle_.shutting_down() || pool.failed_here() || pool.takeover_refused() ||
          poison_.pending())
        return false;
      if (!partner_.responds()) {
        return cluster_vouches(index) && fire(now, index, PoolEvent::cluster_order, pool.decision());
      }
      // What it offers, or does not have, is seen on its page; what is its by the record alone it is asked for.
      const PartnerPool* partner = partner_.pool(index);
      if (partner == nullptr || pool.state() == PoolState::unsettled) return false;
      const bool holds_it = ownership_.partner_holds(index, pools_[index].state());
      const bool by_record = partner->owner == PoolOwner::publisher && !partner->released &&
                             (partner->state == PoolState::unsettled || partner->state == PoolState::elsewhere);
      const bool ask = pool.state() == PoolState::elsewhere ? holds_it && by_record : !holds_it;
      return ask && fire(now, index, PoolEvent::cluster_order, pool.decision());
    }
    case PoolState::probing:
    case PoolState::claiming:
    case PoolState::acquiring:
    case PoolState::stopping:
    case PoolState::releasing:
    case PoolState::failed:
      return false;
  }
  return false;
}

// Only while the partner owns a pool. One that left the cluster cleanly may be switched off on purpose.
bool Engine::cluster_needs_news() const {
  const bool has_pool = std::ranges::any_of(store_.wanted().pools, [this](const PoolDurable& record) {
    return record.owner == config_.partner && !record.released && !record.earlier_life;
  });
  // One of the two files may name a third node of the cluster as the partner.
  return config_.policy.cluster_decides && !lifecycle_.shutting_down() && has_pool && !partner_.configuration_differs();
}

// A forced membership check can split a healthy cluster, so it needs proof or the full silence timeout.
std::optional<Instant> Engine::tell_cluster_at() const {
  const EnginePolicy& policy = config_.policy;
  if (!cluster_needs_news()) return std::nullopt;
  switch (partner_.verdict()) {
    case Verdict::rebooted:
    case Verdict::panicked:
      // Later in its boot the partner may be a member of the cluster again, which takes this word for its present life.
      if (ownership_.any_rebooted() && ccm::ccm_alone(partner_.sighting()->phase)) return partner_.assessment().since;
      return std::nullopt;
    case Verdict::unreachable:
    case Verdict::hung:
      // One whose own link is down may itself be the one that is cut off; one that has never seen its partner run knows
      // nothing.
      if (!policy.asks_for_fences && !policy.has_cluster_look) return std::nullopt;
      if (power_.reads_off()) return partner_.assessment().since;
      // What a strained node misses may be its own doing, and its Corosync, too, may stand when it is to listen.
      if (partner_.assessment().own_link_down || partner_.running().last_seen() == Verdict::unknown || strain_ > 1)
        return std::nullopt;
      return partner_.silence_over_at();
    case Verdict::unknown:
    case Verdict::unproven:
    case Verdict::alive:
    case Verdict::storage_stalled:
    case Verdict::agent_hung:
    case Verdict::ccm_gone:
    case Verdict::ccm_restarted:
    case Verdict::leaving:
    case Verdict::interconnect_lost:
      return std::nullopt;
  }
  return std::nullopt;
}

// Once for each verdict.
void Engine::tell_cluster(Instant now) {
  const std::optional<Instant> due = tell_cluster_at();
  if (!due || now < *due || told_cluster_ == partner_.assessment().since) return;
  told_cluster_ = partner_.assessment().since;
  const bool down = partner_.verdict() == Verdict::rebooted || partner_.verdict() == Verdict::panicked;
  ClusterWord word = config_.policy.asks_for_fences ? ClusterWord::fence : ClusterWord::look;
  if (down) word = ClusterWord::down;
  record(now, Severity::notice, "cluster-told", std::nullopt, partner_.decision(), cluster_words(word));
  out_.send(TellCluster{word});
}

std::string Engine::cluster_words(ClusterWord word) const {
  const std::string_view partner = config_.partner.view();
  const std::string_view seen = heartbeat::text_of(partner_.verdict());
  const std::string why =
      power_.reads_off() ? "its power is off" : fmt::format("it is {} on all of hapair's links", seen);
  switch (word) {
    case ClusterWord::look:
      return fmt::format("asking Corosync to check the membership of {}: {}", partner, why);
    case ClusterWord::fence:
      return fmt::format("asking the cluster to fence {}: {}", partner, why);
    case ClusterWord::down:
      return fmt::format("reporting {} to the cluster as down: it {}, so its pools have stopped", partner,
                         partner_.verdict() == Verdict::panicked ? "panicked" : "rebooted");
  }
  return {};
}

void Engine::on(Instant now, const ClusterTold& event) {
  const std::string_view partner = config_.partner.view();
  const double took = ms_of(event.took);
  std::string text;
  switch (event.word) {
    case ClusterWord::look:
      text = event.done ? fmt::format(
                              "Corosync is checking the membership of {} (request took {:.0f} ms); if it does not "
                              "answer, Pacemaker fences it",
                              partner, took)
                        : fmt::format(
                              "cannot ask Corosync to check the membership of {}: {}. Corosync will detect a failure "
                              "after its token timeout",
                              partner, event.said);
      break;
    case ClusterWord::fence:
      text = event.done ? fmt::format("the cluster fenced {} after {:.0f} ms", partner, took)
                        : fmt::format(
                              "cannot ask the cluster to fence {}: {}. The cluster will detect a failure after "
                              "Corosync's token timeout",
                              partner, event.said);
      break;
    case ClusterWord::down:
      text = event.done ? fmt::format("the cluster accepted that {} is down, after {:.0f} ms", partner, took)
                        : fmt::format(
                              "cannot report {} to the cluster as down: {}. The cluster will detect the failure after "
                              "Corosync's token timeout",
                              partner, event.said);
      break;
  }
  record(now, event.done ? Severity::info : Severity::warning, "cluster-answered", std::nullopt, partner_.decision(),
         std::move(text));
}

// What an order still waits for; empty where none does.
NodeReason Engine::cluster_reason() const {
  const std::string_view partner = config_.partner.view();
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const PoolMachine& pool = pools_[i];
    if (!extra(pool).ordered || pool.state() == PoolState::serving) continue;
    const std::string_view name = plan(i).name.view();
    if (pool.takeover_refused()) {
      return {fmt::format("{} cannot be promoted here: its claim could not be written to disk", name),
              "free or repair the disk that holds state_dir"};
    }
    const PartnerPool* theirs = partner_.pool(i);
    if (partner_.responds() && theirs != nullptr && may_run(*theirs)) {
      return {
          fmt::format("{} cannot be promoted here yet: {} still holds it ({})", name, partner, text_of(theirs->state)),
          fmt::format("check crm_mon; the clone must be demoted on {} first", partner)};
    }
    const bool idle = pool.state() == PoolState::unsettled || pool.state() == PoolState::elsewhere ||
                      pool.state() == PoolState::released || pool.state() == PoolState::fencing;
    if (idle && !partner_.responds() && !cluster_vouches(i)) {
      return {fmt::format("{} cannot be promoted here yet: {} is {}, does not answer, and may still be running it",
                          name, partner, heartbeat::text_of(partner_.verdict())),
              partner_.verdict() == Verdict::unknown ? std::string("start ccmd on this node")
                                                     : fmt::format("fence {} through the cluster", partner)};
    }
    return {fmt::format("{} is being promoted here and is in state {}: {}", name, text_of(pool.state()), pool.reason()),
            "see hapair why"};
  }
  return {};
}

}  // namespace hapair::agent
