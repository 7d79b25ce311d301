// Reads each pool's ownership from a mailbox disk (ccm/wire/ownership_slot.h).
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "agent/tools/render/json.h"
#include "ccm/wire/mac.h"
#include "ccm/wire/ownership_slot.h"

namespace hapair::cli {

struct SlotOnDisk {
  NodeName node;
  std::expected<ccm::OwnershipSlot, ccm::SlotError> slot = std::unexpected(ccm::SlotError::blank);
};
struct PoolOnDisk {
  PoolName pool;
  std::array<SlotOnDisk, 2> slots;  // indexed by PairSide: lower, then upper
};
struct PoolsOnDisk {
  int error = 0;  // errno
  std::vector<PoolOnDisk> pools;
  PoolOnDisk leases;  // the slots for claims against a node's lease; its pool has no name
};

// Reads voting disk number `disk` of `disks`, whose header has been checked. Blocks for as long as the disk does.
PoolsOnDisk observe_pools(const std::string& device, const ccm::DiskPair& of, const std::vector<PoolName>& pools,
                          std::size_t disk, std::size_t disks, const ccm::Key& key);

// One line for each pool, open ballot and unusable slot.
std::string text_of(const PoolsOnDisk& observed);
Json json_of(const PoolsOnDisk& observed);
// Describes the unusable slots.
std::vector<std::string> problems_of(const PoolsOnDisk& observed);

}  // namespace hapair::cli
