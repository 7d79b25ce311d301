#include "agent/core/node/directive_set.h"

#include <utility>

#include "agent/core/messages/directive_messages.h"

namespace hapair::agent {

DirectiveSet::DirectiveSet(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle, OwnershipStore& store)
    : config_(config), out_(out), lifecycle_(lifecycle), store_(store) {}

std::string DirectiveSet::set(Instant now, PoolIndex pool, std::uint32_t mask, std::uint32_t value,
                              std::string_view by) {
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
  bool changed = false;
  for (PoolIndex i = 0; i < partner.pools.size(); ++i) {
    if (partner.pools[i].directive <= store_.wanted(i).directive) continue;
    store(now, i, partner.pools[i].directive, {});
    changed = true;
  }
  return changed;
}

void DirectiveSet::clear() {
  if (store_.wanted().standby != StandbyDirectives{}) store_.edit_standby() = {};
  for (PoolIndex i = 0; i < config_.pools.size(); ++i) {
    if (store_.wanted(i).directive != Directive{}) store_.edit(i).directive = {};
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
