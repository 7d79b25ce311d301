// For each replicated pool, whether the partner has been down since the replication link last came up. A copy is not
// current after a boot until it has been connected, so the partner's copy then cannot be served.
#pragma once

#include <cstdint>
#include <vector>
#include "agent/core/model/engine_events.h"
#include "heartbeat/sighting.h"

namespace hapair::agent {

class DownProofs {
 public:
  explicit DownProofs(const EngineConfig& config) : config_(config), entries_(config.pools.size()) {}

  // Fence rounds and power queries are numbered. Only those that begin after a connection count.
  void on_connection(Instant now, PoolIndex pool, std::uint64_t next_round, std::uint64_t next_query);
  void on_fence(const FenceReport& report, std::uint64_t round, std::uint64_t query);
  void on_sighting(const heartbeat::Sighting& sighting);

  [[nodiscard]] bool proven(PoolIndex pool) const { return entries_[pool].proven; }
  [[nodiscard]] bool query_counts(PoolIndex pool, std::uint64_t query) const {
    return entries_[pool].first_query <= query;
  }
  [[nodiscard]] bool wants_sighting() const;

 private:
  struct Entry {
    bool proven = false;
    Instant connected_at;
    BootId boot_id{};  // the first that the partner showed after that
    std::uint64_t first_round = 0;
    std::uint64_t first_query = 0;
  };

  const EngineConfig& config_;
  std::vector<Entry> entries_;
};

}  // namespace hapair::agent
