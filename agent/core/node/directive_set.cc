#include "agent/core/node/directive_set.h"

#include <utility>

#include "agent/core/messages/directive_messages.h"

namespace hapair::agent {

DirectiveSet::DirectiveSet(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle, OwnershipStore& store)
    : config_(config), out_(out), lifecycle_(lifecycle), store_(store) {}

std::string DirectiveSet::set(Instant now, PoolIndex pool, std::uint32_t mask, std::uint32_t value,
                              std::string_view by) {
  store_.edit(pool).unsynced |= Directive::settings_in(mask);
  return store(now, pool, store_.wanted(pool).directive.changed(mask, value, lifecycle_.wall(now)), by);
}

std::string DirectiveSet::set_standby(Instant now, bool own, bool on, std::string_view by) {
  const Directive current = own ? store_.wanted().standby.own : store_.wanted().standby.partner;
  return store_standby(now, own,
                       current.changed(Directive::kStandby, on ? Directive::kStandby : 0, lifecycle_.wall(now)), by);
}

bool DirectiveSet::follow_partner(Instant now, const PartnerView& partner) {
  if (partner.standby.partner > store_.wanted().standby.own) store_standby(now, true, partner.standby.partner, {});
  if (partner.standby.own > store_.wanted().standby.partner) store_standby(now, false, partner.standby.own, {});
  keep_one_node_serving(now);
  bool changed = false;
  for (PoolIndex i = 0; i < partner.pools.size(); ++i) changed |= merge(now, i, partner.pools[i]);
  return changed;
}

// Nodes without contact can both enter standby. Undo the later `standby on`; both nodes choose the same one.
void DirectiveSet::keep_one_node_serving(Instant now) {
  const StandbyDirectives standby = store_.wanted().standby;
  if (!standby.own.has(Directive::kStandby) || !standby.partner.has(Directive::kStandby)) return;
  const bool own =
      standby.own == standby.partner ? config_.own_side() == ccm::PairSide::upper : standby.own > standby.partner;
  store_standby(now, own, (own ? standby.own : standby.partner).changed(Directive::kStandby, 0, {}),
                "hapaird, because both nodes were in standby");
}

// If both nodes changed the same setting, the later change wins.
bool DirectiveSet::merge(Instant now, PoolIndex pool, const PartnerPool& theirs) {
  const Directive own = store_.wanted(pool).directive;
  const Settings unsynced = store_.wanted(pool).unsynced;
  if (theirs.directive < own) return false;
  const Settings kept = unsynced & ~theirs.unsynced;
  const std::uint32_t mask = Directive::mask_of(kept);
  const bool loses_nothing = ((theirs.directive.flags() ^ own.flags()) & mask) == 0;
  if (unsynced != 0) store_.edit(pool).unsynced = loses_nothing ? 0 : kept;
  if (theirs.directive == own) return false;
  store(now, pool, loses_nothing ? theirs.directive : theirs.directive.changed(mask, own.flags(), {}), {});
  return true;
}

void DirectiveSet::clear() {
  if (store_.wanted().standby != StandbyDirectives{}) store_.edit_standby() = {};
  for (PoolIndex i = 0; i < config_.pools.size(); ++i) {
    if (store_.wanted(i).directive == Directive{}) continue;
    store_.edit(i).directive = {};
    store_.edit(i).unsynced = 0;
  }
}

std::string DirectiveSet::store(Instant now, PoolIndex pool, Directive directive, std::string_view by) {
  store_.edit(pool).directive = directive;
  const msg::PoolDirected message{directive, by};
  out_.log(now, pool, 0, message);
  return out_.render(pool, message).text;
}

std::string DirectiveSet::store_standby(Instant now, bool own, Directive directive, std::string_view by) {
  (own ? store_.edit_standby().own : store_.edit_standby().partner) = directive;
  const msg::StandbyDirected message{own, directive.has(Directive::kStandby), by};
  out_.log(now, 0, message);
  return out_.render(message).text;
}

}  // namespace hapair::agent
