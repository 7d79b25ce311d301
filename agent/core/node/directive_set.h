// Changes the directives in the ownership record, for an operator or because the partner has newer ones.
// InhibitionSet says what they forbid.
#pragma once

#include <cstdint>
#include <string_view>

#include "agent/core/messages/outbox.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/partner_view.h"
#include "agent/core/node/lifecycle.h"
#include "agent/core/ownership/ownership_store.h"

namespace hapair::agent {

class DirectiveSet {
 public:
  DirectiveSet(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle, OwnershipStore& store);

  // These return the text that they log.
  std::string set(Instant now, PoolIndex pool, std::uint32_t mask, std::uint32_t value, std::string_view by);
  std::string set_standby(Instant now, bool own, bool on, std::string_view by);
  // Returns true if a pool's directive changed.
  bool follow_partner(Instant now, const PartnerView& partner);
  // Drops all directives, for a pair that Pacemaker now manages.
  void clear();

 private:
  void keep_one_node_serving(Instant now);
  bool merge(Instant now, PoolIndex pool, const PartnerPool& theirs);
  std::string store(Instant now, PoolIndex pool, Directive directive, std::string_view by);
  std::string store_standby(Instant now, bool own, Directive directive, std::string_view by);

  const EngineConfig& config_;
  Outbox& out_;
  const Lifecycle& lifecycle_;
  OwnershipStore& store_;
};

}  // namespace hapair::agent
