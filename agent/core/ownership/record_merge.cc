#include "agent/core/ownership/record_merge.h"

#include <algorithm>
#include <tuple>

#include "ccm/wire/status_page.h"

namespace hapair::agent {
namespace {

// Within one epoch, a pool is first held, then given up, and then released.
auto progress_of(const PoolDurable& entry) { return std::tuple(entry.epoch, !entry.held, entry.released); }

PoolDurable merge_entries(const PoolDurable& found, const PoolDurable& written) {
  if (progress_of(found) != progress_of(written)) return progress_of(found) > progress_of(written) ? found : written;
  PoolDurable merged = found.leased && !written.leased ? found : written;
  merged.directive = written.directive;
  merged.unsynced = written.unsynced;
  merged.resets = written.resets;
  merged.agreed_usage = written.agreed_usage;
  merged.earlier_boot = found.earlier_boot || written.earlier_boot || found.owner != written.owner;
  if (found.in_sync_at != written.in_sync_at) merged.in_sync_at.reset();
  if (found.partner_boot != written.partner_boot) merged.partner_boot = BootId();
  return merged;
}

}  // namespace

DurableState merge_records(const DurableState& found, const DurableState& written) {
  DurableState merged = written;
  if (found.boot_id != written.boot_id) return merged;
  if (found.pair.armed != written.pair.armed) merged.pair.armed.reset();
  for (const PoolDurable& entry : found.pools) {
    const auto same = std::ranges::find(merged.pools, entry.pool, &PoolDurable::pool);
    if (same != merged.pools.end()) {
      *same = merge_entries(entry, *same);
    } else if (merged.pools.size() < ccm::kMaxPools) {
      merged.pools.push_back({.pool = entry.pool,
                              .epoch = entry.epoch,
                              .owner = entry.owner,
                              .claim = {},
                              .partner_boot = {},
                              .earlier_boot = true});
    }
  }
  return merged;
}

}  // namespace hapair::agent
