#include "agent/core/replication/down_proofs.h"

namespace hapair::agent {

void DownProofs::on_connection(Instant now, PoolIndex pool, std::uint64_t next_round, std::uint64_t next_query) {
  entries_[pool] = {.connected_at = now, .first_round = next_round, .first_query = next_query};
}

// After poison or a preemption, the partner's kernel still has its copy.
void DownProofs::on_fence(const FenceReport& report, std::uint64_t round, std::uint64_t query) {
  if (report.result != FenceResult::confirmed || report.by_partner || report.by_disks) return;
  for (Entry& entry : entries_)
    entry.proven |= report.by_operator || (report.by_query ? entry.first_query <= query : entry.first_round <= round);
}

void DownProofs::on_sighting(const heartbeat::Sighting& sighting) {
  for (Entry& entry : entries_) {
    if (sighting.when <= entry.connected_at) continue;
    if (!entry.boot_id.known()) entry.boot_id = sighting.boot_id;
    entry.proven |= entry.boot_id != sighting.boot_id;
  }
}

bool DownProofs::wants_sighting() const {
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    if (config_.pools[i].replicated && !entries_[i].boot_id.known()) return true;
  }
  return false;
}

}  // namespace hapair::agent
