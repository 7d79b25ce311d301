#include "agent/core/placement/client_network.h"

#include <utility>

#include "agent/core/messages/recovery_messages.h"
#include "agent/core/model/partner_view.h"

namespace hapair::agent {
namespace {

void track_since(std::optional<Instant>& since, bool holds, Instant now) {
  since = holds ? std::optional(since.value_or(now)) : std::nullopt;
}

}  // namespace

ClientNetwork::ClientNetwork(const EngineConfig& config, Outbox& out, const PartnerTracker& partner)
    : out_(out), partner_(partner), entries_(config.pools.size()) {}

void ClientNetwork::on_seen(Instant now, const ClientNetworkSeen& seen) {
  if (seen.pool >= entries_.size()) return;
  Entry& entry = entries_[seen.pool];
  entry.own = seen.faults;
  entry.tolerated = seen.multipath && !seen.cut_off;
  if (std::exchange(entry.cut_off, seen.cut_off) && !seen.cut_off) entry.reconnected_at = now;
  if (std::exchange(entry.detail, seen.detail) != seen.detail)
    out_.log(now, seen.pool, 0, msg::ClientNetworkChanged{seen.detail});
}

bool ClientNetwork::only_partner_reachable(PoolIndex pool) const {
  const Entry& entry = entries_[pool];
  const PartnerPool* theirs = partner_.pool(pool);
  return entry.cut_off && (theirs == nullptr || theirs->network < entry.own);
}

void ClientNetwork::compare(Instant now) {
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    Entry& entry = entries_[i];
    const PartnerPool* theirs = partner_.responds() ? partner_.pool(i) : nullptr;
    const bool known = entry.own && theirs != nullptr && theirs->network;
    track_since(entry.better_since, known && !entry.tolerated && *theirs->network < *entry.own, now);
    track_since(entry.no_worse_since, !known || *theirs->network <= *entry.own, now);
  }
}

}  // namespace hapair::agent
