// What an operator may ask of the engine, and why not.
#include <fmt/core.h>

#include <algorithm>

#include "agent/core/engine.h"

namespace hapair::agent {

using heartbeat::Verdict;

namespace {

std::string_view name_of(const OperatorCommand& command) {
  switch (command.kind) {
    case OperatorCommand::Kind::takeover:
      return "takeover";
    case OperatorCommand::Kind::giveback:
      return "giveback";
    case OperatorCommand::Kind::reset_record:
      return "reset-state";
    case OperatorCommand::Kind::inhibit:
      return command.what == Inhibited::maintenance ? "maintenance on"
             : command.what == Inhibited::takeover  ? "disable takeover"
                                                    : "disable giveback";
    case OperatorCommand::Kind::allow:
      return command.what == Inhibited::maintenance ? "maintenance off"
             : command.what == Inhibited::takeover  ? "enable takeover"
                                                    : "enable giveback";
    case OperatorCommand::Kind::confirm_down:
      return "confirm-down";
    case OperatorCommand::Kind::promote:
      return "promote";
    case OperatorCommand::Kind::demote:
      return "demote";
  }
  return "command";
}

// What this node would not pass over by itself, and an operator without --force mostly not either: "it is alive, it is
// in maintenance". Empty where nothing stands against a fence.
std::string overridden(Verdict verdict, const std::vector<InhibitionReport>& inhibitions, bool fence_limit_reached) {
  std::string text;
  const auto add = [&text](const std::string& what) { text += (text.empty() ? "" : ", ") + what; };
  const bool silent = verdict == Verdict::unreachable || verdict == Verdict::hung || verdict == Verdict::panicked;
  if (verdict == Verdict::unknown) {
    add("its state is unknown because the local ccmd is not running");
  } else if (!silent) {
    add(fmt::format("it is {}", heartbeat::text_of(verdict)));
  }
  for (const InhibitionReport& report : inhibitions) {
    const std::string who = fmt::format("({}: {})", report.inhibition.by, report.inhibition.reason);
    switch (report.what) {
      case Inhibited::takeover:
        add(fmt::format("automatic takeover is disabled here {}", who));
        break;
      case Inhibited::maintenance:
        add(fmt::format("this node is in maintenance {}", who));
        break;
      case Inhibited::partner_maintenance:
        add("it is in maintenance");
        break;
      case Inhibited::giveback:
        break;
    }
  }
  if (fence_limit_reached) add("the fencing limit is reached");
  return text;
}

}  // namespace

void Engine::refuse(Instant now, const OperatorCommand& command, const std::string& why) {
  // With where each pool stood that was meant: `hapair why` tells by it what would have had to differ.
  std::vector<std::pair<std::string, std::string>> fields{{"command", std::string(name_of(command))}};
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const bool meant = command.pools.empty() || std::ranges::find(command.pools, i) != command.pools.end();
    if (meant) fields.emplace_back("state." + plan(i).name.text(), text_of(pools_[i].state()));
  }
  const std::uint64_t decision = out_.new_decision();
  record(now, Severity::notice, "command-refused", std::nullopt, decision,
         fmt::format("{} by {} refused: {}", name_of(command), command.by, why), std::move(fields));
  out_.reply(CommandReply{false, why, decision});
}

std::optional<std::string> Engine::takeover_refusal(PoolIndex index, bool force) const {
  const PoolMachine& pool = pools_[index];
  const std::string_view name = plan(index).name.view();
  if (poison_.pending() && pool.state() != PoolState::failed) {
    return fmt::format(
        "{}: {} has ordered this node to stop all pools (poison), and that must finish first; see hapair why", name,
        config_.partner.view());
  }
  if (force && source_->partner_keeps_lease() && source_->partner_is_member() && pool.state() != PoolState::serving &&
      pool.state() != PoolState::failed) {
    const std::string_view partner = config_.partner.view();
    return fmt::format(
        "{}: there is no fence device, and {} is alive and renews its lease through Corosync. Run hapair takeover "
        "without --force, or power {} off and then run here: hapair confirm-down {}",
        name, partner, partner, partner);
  }
  const bool waits_here = pool.state() == PoolState::probing && pool.awaits_lease() && !pools_[index].anything_runs();
  const bool would_claim = pool.state() == PoolState::unsettled || pool.state() == PoolState::elsewhere ||
                           pool.state() == PoolState::released || pool.state() == PoolState::asking ||
                           pool.state() == PoolState::requesting || waits_here;
  if (would_claim && (force || !partner_.responds()) && !rules_.provable(index) && !ownership_.reboot_awaited(index)) {
    return fmt::format("{}: without a fence device there is no proof that {} has stopped the pool; {}", name,
                       config_.partner.view(), way_to_take(index));
  }
  switch (pool.state()) {
    case PoolState::serving:
      return fmt::format("{} is already served here", name);
    case PoolState::unsettled:
      if (!force && (partner_.verdict() == Verdict::rebooted || partner_.verdict() == Verdict::leaving)) {
        return fmt::format("{}: the partner {}, and the owner is not known yet; wait, or use --force to fence it", name,
                           partner_.verdict() == Verdict::rebooted ? "is booting" : "is shutting down");
      }
      if (force || !partner_.responds()) return std::nullopt;
      return fmt::format("{}: the partner is alive and the nodes are still agreeing on the owner; try again shortly",
                         name);
    case PoolState::failed:
      return std::nullopt;
    case PoolState::elsewhere:
    case PoolState::released:
      break;
    case PoolState::asking:
    case PoolState::requesting:
      if (force) return std::nullopt;
      return fmt::format("{} is already in state {}: {}", name, text_of(pool.state()), pool.reason());
    case PoolState::probing:
      if (waits_here) break;
      [[fallthrough]];
    case PoolState::claiming:
    case PoolState::fencing:
    case PoolState::acquiring:
    case PoolState::starting:
    case PoolState::stopping:
    case PoolState::releasing:
      if (pool.state() == PoolState::fencing && !fence_.in_flight() &&
          rules_.needs_fence(lifecycle_.last_step(), index))
        return std::nullopt;
      if (source_->withholds_fence(lifecycle_.last_step(), index))
        return std::nullopt;  // the operator decides what this node does not
      return fmt::format("{} is in state {}: {}", name, text_of(pool.state()), pool.reason());
  }
  if (force) return std::nullopt;
  const bool down = partner_.verdict() == Verdict::unreachable || partner_.verdict() == Verdict::hung ||
                    partner_.verdict() == Verdict::panicked;
  if (down || ownership_.reboot_awaited(index)) return std::nullopt;
  if (!partner_.responds()) {
    return fmt::format(
        "{}: the partner is {}{} and cannot be asked to release the pool; wait, or use --force to fence it", name,
        heartbeat::text_of(partner_.verdict()), deaf_text());
  }
  if (partner_.view() && partner_.view()->node_state == NodeState::offline) {
    return fmt::format(
        "{}: {} is offline because its ownership record is unreadable, so it cannot release the pool. Follow the "
        "advice of hapair status on that node, or use --force to fence it",
        name, config_.partner.view());
  }
  const PartnerPool* partner = partner_.pool(index);
  if (partner != nullptr && partner->state == PoolState::failed) {
    return fmt::format(
        "{}: the pool failed on the partner and cannot be released there; use --force to fence the partner", name);
  }
  return std::nullopt;
}

void Engine::command_takeover(Instant now, const OperatorCommand& command) {
  if (lifecycle_.offline()) return refuse(now, command, "this node is offline: " + node_reason().text());
  if (lifecycle_.shutting_down()) return refuse(now, command, "this node is shutting down");
  std::vector<PoolIndex> chosen = command.pools;
  if (chosen.empty()) {
    for (PoolIndex i = 0; i < pools_.size(); ++i) {
      if (pools_[i].state() != PoolState::serving) chosen.push_back(i);
    }
    if (chosen.empty()) return refuse(now, command, "this node already serves every pool");
  }
  for (const PoolIndex i : chosen) {
    if (i >= pools_.size()) return refuse(now, command, "no such pool");
    if (const auto why = takeover_refusal(i, command.force)) return refuse(now, command, *why);
  }
  const std::uint64_t decision = out_.new_decision();
  std::string names;
  for (const PoolIndex i : chosen) names += (names.empty() ? "" : ", ") + plan(i).name.text();
  std::string how;
  // A pool that failed here is only tried again.
  if (command.force &&
      std::ranges::any_of(chosen, [this](PoolIndex i) { return pools_[i].state() != PoolState::failed; })) {
    const std::string against = overridden(partner_.verdict(), inhibitions(now), limit_.reached(now));
    how = fmt::format(", forced: {} will be fenced{}{}", config_.partner.view(), against.empty() ? "" : " although ",
                      against);
  }
  record(now, Severity::notice, "command", std::nullopt, decision,
         fmt::format("takeover of {} requested by {}{}", names, command.by, how));
  for (const PoolIndex i : chosen) {
    pools_[i].clear_failure();
    pools_[i].set_overrides_vetoes(command.ignore_vetoes);
    if (pools_[i].state() == PoolState::fencing) {
      pools_[i].claim().cause = command.force ? ClaimCause::force : ClaimCause::operator_;
      pools_[i].join_decision(decision);
      fence_.hurry(now);
      continue;
    }
    const bool retry = pools_[i].state() == PoolState::failed;
    driver_.fire(now, i,
                 Trigger{command.force && !retry ? PoolEvent::operator_force : PoolEvent::operator_takeover, decision});
    pools_[i].set_start_wanted(retry);
  }
  out_.reply(CommandReply{true, fmt::format("takeover of {} started", names), decision});
}

std::string Engine::deaf_text() const {
  return partner_.hearing() == Hearing::one_way ? fmt::format(" ({})", text_of(partner_.one_way())) : std::string();
}

void Engine::command_giveback(Instant now, const OperatorCommand& command) {
  if (lifecycle_.offline()) return refuse(now, command, "this node is offline: " + node_reason().text());
  std::vector<PoolIndex> chosen = command.pools;
  if (chosen.empty()) {
    for (PoolIndex i = 0; i < pools_.size(); ++i) {
      if (!at_home(i) && pools_[i].state() == PoolState::serving) chosen.push_back(i);
    }
    if (chosen.empty()) return refuse(now, command, "this node serves none of its partner's pools");
  }
  for (const PoolIndex i : chosen) {
    if (i >= pools_.size()) return refuse(now, command, "no such pool");
    if (const auto why = moves_.giveback_refusal(i)) return refuse(now, command, *why);
  }
  const std::uint64_t decision = out_.new_decision();
  std::string names;
  for (const PoolIndex i : chosen) names += (names.empty() ? "" : ", ") + plan(i).name.text();
  record(now, Severity::notice, "command", std::nullopt, decision,
         fmt::format("giveback of {} to {} requested by {}", names, config_.partner.view(), command.by));
  bool asks = false;
  for (const PoolIndex i : chosen) {
    const bool served = pools_[i].state() == PoolState::serving;
    if (served && !moves_.vet(i, {PoolEvent::operator_giveback, decision, command.ignore_vetoes})) {
      asks = true;
      record(now, Severity::info, "vetoes-asked", i, decision,
             fmt::format("{}: running veto checks", plan(i).name.view()));
    } else {
      driver_.fire(now, i, Trigger{PoolEvent::operator_giveback, decision});
    }
  }
  out_.reply(CommandReply{true,
                          fmt::format("giveback of {} to {} started{}", names, config_.partner.view(),
                                      asks ? "; veto checks run first" : ""),
                          decision});
}

// Why the word of an operator is not enough: whatever was seen of the partner, or may have been missed, is against it.
std::optional<std::string> Engine::confirm_down_refusal(Instant now, const OperatorCommand& command) const {
  const std::string_view partner = config_.partner.view();
  if (lifecycle_.offline()) return "this node is offline: " + node_reason().text();
  if (lifecycle_.shutting_down()) return "this node is shutting down";
  if (command.partner != partner) {
    return fmt::format("\"{}\" is not the partner of {}; the partner is {}. Check which machine is down",
                       command.partner, config_.self.view(), partner);
  }
  const Verdict verdict = partner_.verdict();
  if (verdict == Verdict::unknown) {
    return fmt::format("the state of {0} is unknown because the local ccmd is not running; start ccmd on this node",
                       partner, partner);
  }
  if (verdict != Verdict::unreachable) {
    return fmt::format("{} is {}, not unreachable, so it may still have power; power it off first", partner,
                       heartbeat::text_of(verdict));
  }
  if (strain_.factor > 1) {
    return fmt::format(
        "{} on this node may be hiding heartbeats from {}; wait until hapair status no longer reports it", strain_.fact,
        partner);
  }
  const Duration silent = now - partner_.assessment().since;
  if (silent < config_.policy.beats_end || partner_.runs(now)) {
    return fmt::format(
        "{} has been silent for only {:.0f} ms, and heartbeats can be up to {:.0f} ms late; try again shortly", partner,
        ms_of(silent), ms_of(config_.policy.beats_end));
  }
  const bool any_to_take = std::ranges::any_of(pools_, [](const PoolMachine& pool) {
    return pool.awaits_lease() || pool.state() == PoolState::unsettled || pool.state() == PoolState::elsewhere ||
           pool.state() == PoolState::released || pool.state() == PoolState::claiming ||
           pool.state() == PoolState::fencing;
  });
  if (!any_to_take) return "no pool is waiting for a takeover";
  return std::nullopt;
}

// The same as a fence that a device confirmed, and as final: a partner that is up all the same would serve its pools as
// well.
void Engine::command_confirm_down(Instant now, const OperatorCommand& command) {
  if (const auto why = confirm_down_refusal(now, command)) return refuse(now, command, *why);
  const std::uint64_t decision = out_.new_decision();
  record(now, Severity::warning, "confirmed-down", std::nullopt, decision,
         fmt::format("{} confirmed manually that {} is down; taking over its pools without fencing", command.by,
                     config_.partner.view()));
  partner_.confirm_down(command.by);
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    pools_[i].clear_failure();
    const PoolState state = pools_[i].state();
    if (state == PoolState::claiming || state == PoolState::fencing) pools_[i].join_decision(decision);
    const bool waits = state == PoolState::unsettled || state == PoolState::elsewhere || state == PoolState::released;
    if (waits || pools_[i].awaits_lease()) {
      driver_.fire(now, i, Trigger{PoolEvent::operator_takeover, decision});
    }
  }
  out_.reply(
      CommandReply{true, fmt::format("{} is confirmed down; taking over its pools", config_.partner.view()), decision});
}

void Engine::command_reset(Instant now, const OperatorCommand& command) {
  if (!lifecycle_.offline())
    return refuse(now, command, "this node's ownership record is valid; there is nothing to reset");
  if (lifecycle_.pool_dropped())
    return refuse(now, command, "the ownership record is valid, but the configuration is not: " + node_reason().text());
  const std::uint64_t decision = record_.discard(now, command.by);
  out_.reply(CommandReply{true, "ownership record discarded; probing the pools and asking the partner", decision});
}

}  // namespace hapair::agent
