// Maintenance and disabled automatic actions, on this node and on the partner. They are kept in the ownership record.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "agent/core/messages/inhibition_messages.h"
#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/inhibition.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/model/wakeup.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/ownership/ownership_store.h"
#include "ccm/base/time.h"

namespace hapair::agent {

class InhibitionSet {
 public:
  InhibitionSet(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle, OwnershipStore& store);

  // A zero `length` means no time limit.
  const Inhibition& set(Instant now, Inhibited what, std::string_view by, std::string_view reason, WallTime length,
                        HoldCause cause = HoldCause::operator_);
  // Sets an inhibition without a time limit on hapaird's own behalf. An existing unlimited one is kept.
  void set_by_agent(Instant now, Inhibited what, std::string_view reason);
  void end(Instant now, const msg::InhibitionEnded& end);
  // Returns true if this node's maintenance ended.
  bool end_expired(Instant now);
  // The partner's maintenance is remembered while the partner is silent or offline.
  void follow_partner(Instant now, const PartnerView& partner);
  void set_removing(PoolIndex pool, bool removing) { removing_[pool] = removing; }
  // Call after loading the record. clear() drops all inhibitions; rebase() converts times from an earlier boot.
  void clear(Instant now);
  void rebase(Instant now);

  [[nodiscard]] const Inhibition& get(Inhibited what) const {
    return store_.wanted().inhibitions[static_cast<std::size_t>(what)];
  }
  [[nodiscard]] bool in_maintenance() const { return get(Inhibited::maintenance).on; }
  [[nodiscard]] bool any_maintenance() const { return in_maintenance() || get(Inhibited::partner_maintenance).on; }
  [[nodiscard]] bool blocks_takeover() const { return get(Inhibited::takeover).on || any_maintenance(); }
  [[nodiscard]] bool blocks_giveback() const { return get(Inhibited::giveback).on || any_maintenance(); }
  // These queries also consider directives (model/directive.h). A pool that a reload removes counts as stopped.
  [[nodiscard]] bool in_standby() const { return store_.wanted().standby.own.has(Directive::kStandby); }
  [[nodiscard]] bool stopped(PoolIndex pool) const { return directed(pool, Directive::kStopped) || removing_[pool]; }
  [[nodiscard]] bool in_maintenance(PoolIndex pool) const {
    return in_maintenance() || directed(pool, Directive::kMaintenance);
  }
  // True if the pool must not start here, even on an operator's command.
  [[nodiscard]] bool bars(PoolIndex pool) const {
    return in_standby() || stopped(pool) || directed(pool, Directive::kMaintenance);
  }
  [[nodiscard]] bool blocks_takeover(PoolIndex pool) const { return blocks_takeover() || bars(pool); }
  [[nodiscard]] bool directed(PoolIndex pool, std::uint32_t flag) const {
    return store_.wanted(pool).directive.has(flag);
  }
  // Empty if the pool is not pinned.
  [[nodiscard]] NodeName pinned_to(PoolIndex pool) const;
  [[nodiscard]] bool prefers_here(PoolIndex pool) const;
  // A shutdown gives the pools to the partner.
  [[nodiscard]] bool hands_over() const {
    return config_.policy.hand_over_at_shutdown && !in_maintenance() && !lifecycle_.keeps_pools();
  }
  [[nodiscard]] bool hands_over(PoolIndex pool) const { return hands_over() && !in_maintenance(pool); }
  // The remaining maintenance time, rounded up to minutes so that the status does not change at every step.
  [[nodiscard]] std::uint32_t maintenance_left_s(Instant now) const;
  [[nodiscard]] std::vector<InhibitionReport> report(Instant now) const;
  void add_wakeups(Wakeup& wakeup) const;

 private:
  Inhibition& edit(Inhibited what) { return store_.edit_inhibitions()[static_cast<std::size_t>(what)]; }
  [[nodiscard]] std::optional<Instant> end_of(Inhibited what) const;

  const EngineConfig& config_;
  Outbox& out_;
  const Lifecycle& lifecycle_;
  OwnershipStore& store_;
  std::vector<bool> removing_ = std::vector<bool>(config_.pools.size());
};

}  // namespace hapair::agent
