// What others see of the engine: records, the published block, the node's state.
#include <fmt/core.h>

#include <algorithm>

#include "agent/core/engine.h"

namespace hapair::agent {

using heartbeat::Verdict;

void Engine::record(Instant now, Severity severity, std::string kind, std::optional<PoolIndex> pool,
                    std::uint64_t decision, std::string text, std::vector<std::pair<std::string, std::string>> fields) {
  struct Rendered {
    msg::Message message;
    [[nodiscard]] msg::Message render(const msg::Names& /*names*/) const { return message; }
  };
  const Rendered rendered{{severity, std::move(kind), std::move(text), std::move(fields)}};
  pool ? out_.log(now, *pool, decision, rendered) : out_.log(now, decision, rendered);
}

void Engine::on(Instant now, const LocalStrained& event) {
  strain_ = event.strain;
  out_.log(now, 0, msg::LocalHealth{strain_});
}

// What the verdict means for this node's next act, in one sentence.
std::string Engine::implication() const {
  const EnginePolicy& policy = config_.policy;
  if (!placement_->decides_takeovers()) return "Pacemaker decides on any action";
  // A claim under way is of a pool that is served there too; this verdict may withdraw it.
  const bool settled = std::ranges::any_of(pools_, [](const PoolMachine& p) {
    return p.state() == PoolState::elsewhere || p.state() == PoolState::claiming || p.state() == PoolState::fencing;
  });
  const bool eligible =
      std::ranges::any_of(pools_, [](const PoolMachine& p) { return takes_by_itself(p.state()) && !p.failed_here(); });
  const bool barred =
      !eligible && std::ranges::any_of(pools_, [](const PoolMachine& p) { return takes_by_itself(p.state()); });
  const auto after = [](Duration bound) {
    return bound.count() == 0 ? std::string("immediately") : fmt::format("if this lasts {:.0f} ms", ms_of(bound));
  };
  const std::string automatic =
      inhibitions_.blocks_takeover() ? inhibition_text() + "; its pools can only be taken over manually"
      : !policy.automatic_takeover   ? "takeover must be started manually (takeover.automatic is false)"
      : barred   ? "no automatic takeover, because its pools have failed on this node; run hapair takeover to retry"
      : !settled ? "the partner serves no known pool, so there is nothing to take over"
                 : std::string();
  switch (partner_.verdict()) {
    case Verdict::unknown:
      return "no takeover, because the local ccmd cannot observe the partner";
    case Verdict::unproven:
      return "partner authentication failed; no pool is taken over or released";
    case Verdict::alive:
      return "no action needed";
    case Verdict::storage_stalled:
      if (!policy.storage_stalled) {
        return "only its storage is stalled; to fence it and take over, run hapair takeover --force or set "
               "takeover.storage_stalled_ms";
      }
      if (automatic.empty() && source_->partner_keeps_lease()) {
        return "only its storage is stalled, so it still renews its Corosync lease; without a fence device, takeover "
               "needs an operator";
      }
      return automatic.empty() ? fmt::format("only its storage is stalled; it is fenced and taken over {}",
                                             after(*policy.storage_stalled))
                               : automatic;
    case Verdict::agent_hung:
      if (partner_.assessment().agent_left)
        return "its hapaird was stopped deliberately and its pools keep running; no takeover";
      return fmt::format("its pools keep running while its hapaird restarts; they are taken over {}",
                         automatic.empty() ? after(policy.agent_silent) : "only manually");
    case Verdict::ccm_gone:
      return fmt::format("its pools may keep running while its ccmd restarts; they are taken over {}",
                         automatic.empty() ? after(policy.ccm_silent) : "only manually");
    case Verdict::panicked:
    case Verdict::rebooted:
      if (std::ranges::any_of(pools_, [](const PoolMachine& p) { return p.state() == PoolState::elsewhere; }) &&
          automatic.empty() && ownership_.any_rebooted()) {
        return "it rebooted or panicked; takeover starts after its next status update, without fencing";
      }
      if (partner_.verdict() == Verdict::rebooted)
        return "it is booting, so it is not fenced; it will ask this node before it starts a pool";
      return automatic.empty() ? fmt::format("its pools are claimed {} and start once fencing is confirmed",
                                             after(policy.takeover_hold))
                               : automatic;
    case Verdict::unreachable:
    case Verdict::hung:
      if (automatic.empty() && !policy.fences) {
        return fmt::format("its pools are claimed {}; those under a lease start when the lease expires",
                           after(policy.takeover_hold));
      }
      if (partner_.went_down_with_pools() && automatic.empty()) {
        return fmt::format(
            "it shut down cleanly and kept its pools; they are taken over when it boots, or by fencing {}",
            after(policy.reboot_silent));
      }
      if (automatic.empty() && policy.silence > policy.takeover_hold) {
        return fmt::format("takeover starts as soon as it is proven down; without proof it is fenced {}",
                           after(std::max(rules_.automatic_fence_at() - partner_.assessment().since, Duration{})));
      }
      return automatic.empty() ? fmt::format("its pools are claimed {} and start once fencing is confirmed",
                                             after(policy.takeover_hold))
                               : automatic;
    case Verdict::ccm_restarted:
      return fmt::format("its pools may keep running while its hapaird reconnects; they are taken over {}",
                         automatic.empty() ? after(policy.agent_silent) : "only manually");
    case Verdict::leaving:
      return "it is shutting down and may serve its pools until it releases them";
    case Verdict::interconnect_lost:
      return partner_.hearing() == Hearing::both
                 ? "it is alive on another link, so there is no automatic takeover; manual moves use the mailbox disk"
                 : "it is alive on another link, so there is no takeover";
  }
  return {};
}

PublishedView Engine::published(Instant now) const {
  PublishedView view;
  view.node_state = node_state();
  view.leaving = lifecycle_.shutting_down();
  view.keeps_pools = lifecycle_.shutting_down() && !inhibitions_.hands_over();
  view.maintenance_left_s = view.node_state == NodeState::maintenance ? inhibitions_.maintenance_left_s(now) : 0;
  view.lease_over = basis_.lease_over();
  view.fence_timing = fence_timing(config_.policy);
  view.mailbox = basis_.digest();
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const PoolMachine& pool = pools_[i];
    const PoolDurable& record = store_.durable(i);
    PublishedPool entry;
    entry.name = plan(i).name;
    entry.epoch = record.epoch;
    entry.claim = record.claim;
    entry.owner = record.owner == config_.self      ? PoolOwner::publisher
                  : record.owner == config_.partner ? PoolOwner::reader
                                                    : PoolOwner::nobody;
    entry.state = pool.state();
    // An offer is withdrawn the moment this node asks for the pool itself.
    entry.released = record.released && pool.state() == PoolState::released;
    entry.request = pool.state() == PoolState::requesting
                        ? (pool.overrides_vetoes() ? PoolRequest::hand_over_now : PoolRequest::hand_over)
                    : pool.state() == PoolState::asking ? PoolRequest::answer
                                                        : PoolRequest::none;
    entry.failed_here = pool.failed_here();
    entry.vetoes = moves_.request_vetoed(i);
    entry.leased = leases_.offered(i) && record.leased && store_.wanted(i).leased;
    entry.unleased = leases_.cancelling(i);
    // Until a record that is not is on disk.
    entry.armed = store_.in_any_version(i, [](const PoolDurable& each) { return each.armed.value() != 0; });
    view.pools.push_back(entry);
  }
  return view;
}

void Engine::set_phase() {
  const auto any = [this](auto condition) { return std::ranges::any_of(pools_, condition); };
  const auto in = [](PoolState state) { return [state](const PoolMachine& p) { return p.state() == state; }; };
  ccm::BootPhase phase = ccm::BootPhase::unknown;
  if (lifecycle_.shutting_down() && inhibitions_.hands_over()) {
    phase = ccm::BootPhase::storage_stopping;
  } else if (any(in(PoolState::serving))) {
    phase = ccm::BootPhase::storage_active;
  } else if (any(in(PoolState::acquiring)) || any(in(PoolState::starting)) || any(in(PoolState::asking))) {
    phase = ccm::BootPhase::storage_starting;
  } else if (any(in(PoolState::elsewhere)) && !any(in(PoolState::probing)) && !any(in(PoolState::unsettled)) &&
             !any(in(PoolState::stopping))) {
    phase = ccm::BootPhase::awaiting_giveback;
  }
  publisher_.set_phase(phase);
}

NodeState Engine::node_state() const {
  if (lifecycle_.offline()) return NodeState::offline;
  if (inhibitions_.in_maintenance()) return NodeState::maintenance;
  const auto any = [this](auto condition) {
    for (PoolIndex i = 0; i < pools_.size(); ++i) {
      if (condition(i, pools_[i].state())) return true;
    }
    return false;
  };
  if (any([this](PoolIndex i, PoolState s) { return s == PoolState::failed || pools_[i].failed_here(); })) {
    return NodeState::failed;
  }
  const bool blind = partner_.verdict() == Verdict::unreachable || partner_.verdict() == Verdict::unknown ||
                     partner_.verdict() == Verdict::unproven || partner_.verdict() == Verdict::interconnect_lost;
  const bool by_cluster = !placement_->decides_takeovers();
  if (any([&](PoolIndex i, PoolState s) {
        return s == PoolState::unsettled && (!by_cluster || (placement_->order(i) == ClusterOrder::promoted));
      })) {
    return blind && partner_.verdict() != Verdict::unknown ? NodeState::isolated : NodeState::joining;
  }
  if (any([this](PoolIndex i, PoolState s) {
        const bool on_the_way = s == PoolState::requesting || s == PoolState::claiming || s == PoolState::fencing ||
                                ((s == PoolState::acquiring || s == PoolState::starting) && !at_home(i));
        return on_the_way;
      })) {
    return NodeState::taking_over;
  }
  if (any([by_cluster](PoolIndex, PoolState s) {
        return s == PoolState::stopping || s == PoolState::releasing || (s == PoolState::released && !by_cluster);
      })) {
    return NodeState::giving_back;
  }
  if (any([](PoolIndex, PoolState s) {
        return s == PoolState::probing || s == PoolState::asking || s == PoolState::acquiring ||
               s == PoolState::starting;
      })) {
    return NodeState::joining;
  }
  const bool own = any([this](PoolIndex i, PoolState s) { return s == PoolState::serving && at_home(i); });
  const bool other = any([this](PoolIndex i, PoolState s) { return s == PoolState::serving && !at_home(i); });
  const bool waits =
      !by_cluster && any([this](PoolIndex i, PoolState s) { return s == PoolState::elsewhere && at_home(i); });
  if (other) return NodeState::serving_both;
  if (waits) return NodeState::waiting_for_giveback;
  return own ? NodeState::serving : NodeState::standby;
}

// A node that serves nothing because it cannot prove that its partner does not tells that once, not only in its status.
void Engine::tell_what_is_waited_for(Instant now) {
  if (!placement_->decides_takeovers()) return;
  const bool unsettled =
      std::ranges::any_of(pools_, [](const PoolMachine& p) { return p.state() == PoolState::unsettled; });
  const bool waits = unsettled && node_state() == NodeState::isolated;
  if (!unsettled) told_to_wait_ = false;
  if (!waits || told_to_wait_) return;
  told_to_wait_ = true;
  std::string names;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (pools_[i].state() == PoolState::unsettled) names += (names.empty() ? "" : ", ") + plan(i).name.text();
  }
  record(now, Severity::warning, "waits-for-partner", std::nullopt, partner_.decision(),
         fmt::format("{}: not started, because there is no proof that {} is not serving it: {}", names,
                     config_.partner.view(), node_reason().text()));
}

NodeReason Engine::node_reason() const {
  const std::string_view partner = config_.partner.view();
  if (lifecycle_.pool_dropped())
    return {lifecycle_.offline_reason(), "add the pool to the configuration again and restart hapaird"};
  if (lifecycle_.offline()) {
    return {lifecycle_.offline_reason(), "find out which node serves the pools, then run: hapair reset-state --yes"};
  }
  if (poison_.pending()) {
    const std::string why = poisoning_.obstacle();
    return {
        fmt::format("{} ordered this node to stop all pools (poison){}", partner, why.empty() ? "" : ", and " + why),
        why.empty() ? fmt::format("run hapair why on {}", partner)
                    : fmt::format("stop the remaining resources manually, or run hapair why on {}", partner)};
  }
  if (inhibitions_.in_maintenance()) {
    return {"in maintenance: automatic failover and resource monitoring are off",
            "when the work is done, run: hapair maintenance off"};
  }
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const PoolMachine& pool = pools_[i];
    if (pool.state() != PoolState::failed && !pool.failed_here()) continue;
    const std::string failure = pool.sequence().failure();
    return {fmt::format("{} failed here{} and is now in state {}: {}", plan(i).name.view(),
                        failure.empty() ? "" : " (" + failure + ")", text_of(pool.state()), pool_report(i).reason),
            !placement_->decides_takeovers()
                ? std::string("repair the cause, then clear the failure so that the cluster can use this node again "
                              "(crm or pcs resource cleanup)")
                : fmt::format("repair the cause, then run here: hapair takeover {}", plan(i).name.view())};
  }
  if (const NodeReason waits = cluster_reason(); !placement_->decides_takeovers()) return waits;
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    const bool claims = pools_[i].state() == PoolState::claiming || pools_[i].state() == PoolState::fencing;
    const bool retried = fence_.failing() && driver_.may_take_automatically(i) && !partner_leases_.expiry_possible(i);
    if (retried && (claims || pools_[i].takeover_refused()) && !pools_[i].disk_refused()) {
      return {fmt::format("{} is not taken over: fencing was not confirmed", plan(i).name.view()),
              "repair the fence device (hapair fence test); fencing is retried automatically" + way_without_a_fence()};
    }
    if (!pools_[i].takeover_refused()) continue;
    return {fmt::format("{} is not taken over: {}", plan(i).name.view(), pools_[i].reason()),
            rules_.needs_confirmation(i)
                ? "repair the cause (see hapair why), or " + way_to_take(i)
                : "repair the cause (see hapair why), then " + way_to_take(i) + way_without_a_fence()};
  }
  for (PoolIndex i = 0; i < pools_.size(); ++i) {
    if (!source_->withholds_fence(lifecycle_.last_step(), i)) continue;
    return {
        fmt::format("{} is not taken over: {} is silent, but Corosync {}", plan(i).name.view(), partner,
                    source_->partner_is_member() ? "still lists it as a member" : "reports no quorum for this node"),
        fmt::format("repair the links; if you know that {} is down, run here: hapair takeover {} (this fences it)",
                    partner, plan(i).name.view())};
  }
  const NodeState state = node_state();
  if (state == NodeState::isolated && partner_.verdict() == Verdict::unproven) {
    return {fmt::format("authentication of {} failed, so the pool owners cannot be determined", partner),
            "compare key_file, pair, node names and versions on both nodes; \"rejected\" in hapair status shows what "
            "differs"};
  }
  if ((state == NodeState::isolated || state == NodeState::joining) && !partner_.responds()) {
    return {fmt::format("waiting for {} (currently {}) to report which pools it serves", partner,
                        heartbeat::text_of(partner_.verdict())),
            config_.policy.fences
                ? fmt::format("if {} will stay down, run: hapair takeover", partner)
                : fmt::format("if {0} is powered off and will stay down, run: hapair confirm-down {0}", partner)};
  }
  return {};
}

PoolReport Engine::pool_report(PoolIndex index) const {
  const PoolMachine& pool = pools_[index];
  const PoolDurable& record = store_.durable(index);
  const PartnerPool* theirs = partner_.responds() ? partner_.pool(index) : nullptr;
  std::string reason = pool.reason();
  // The last transition says what was true then. The partner may have lost the pool since.
  if (pool.state() == PoolState::elsewhere && !pool.takeover_refused()) {
    if (theirs == nullptr) {
      reason = fmt::format("not known to be served: no current report from {} ({})", config_.partner.view(),
                           heartbeat::text_of(partner_.verdict()));
    } else if (!may_run(*theirs)) {
      reason = fmt::format("neither node serves it{}",
                           theirs->failed_there ? fmt::format("; it failed on {}", config_.partner.view()) : "");
    } else if (theirs->state != PoolState::serving) {
      reason = fmt::format("its state on {} is {}", config_.partner.view(), text_of(theirs->state));
    }
  }
  return {.state = pool.state(),
          .since = pool.since(),
          .owner = record.owner,
          .epoch = record.epoch,
          .claim = record.claim,
          .reason = std::move(reason),
          .partner_state = theirs != nullptr ? std::optional(theirs->state) : std::nullopt,
          .failed_here = pool.failed_here(),
          .giveback_due = !moves_.vetoed(index) ? moves_.giveback_at(index) : std::nullopt,
          .leased = store_.leased(index),
          .lease_over = leases_.end_of(index),
          .armed = partner_leases_.expiry_possible(index),
          .expiry = source_->expiry_at(index),
          .ordered = (placement_->order(index) == ClusterOrder::promoted),
          .may_be_held =
              store_.doubtful() || store_.in_any_version(index, [](const PoolDurable& each) { return each.held; }),
          .highest = ownership_.known_epoch(index)};
}

}  // namespace hapair::agent
