// The content of ccm::AgentExtensionLayout. Fields are little-endian and of fixed width. The page's checksum and MAC
// cover it.
//
// A later release raises `version` and uses bytes that are zero here. A reader ignores what it does not know.
#pragma once

#include <array>
#include <cstdint>

#include "ccm/wire/status_page.h"

namespace hapair::agent {

inline constexpr std::uint16_t kExtensionVersion = 2;

struct PoolExtensionLayout {
  std::uint64_t settings_digest;
  std::uint64_t usage_digest;
  std::uint64_t ballot_epoch;  // the publisher's highest ballot on the witness
  // The StorageSummary, with kStorageRecords.
  std::uint64_t storage_revision;
  std::uint32_t storage_digest;
  std::uint32_t storage_identity;
  std::uint64_t storage_filter;
};
static_assert(sizeof(PoolExtensionLayout) == 48);

struct StatusExtensionLayout {
  static constexpr std::uint16_t kLeaseOffered = 1;
  static constexpr std::uint16_t kLeaseBound = 2;
  static constexpr std::uint16_t kLeaseArmed = 4;
  static constexpr std::uint16_t kWantsAcknowledgment = 8;
  static constexpr std::uint16_t kStorageRecords = 16;  // since version 2
  static constexpr std::uint16_t kStorageSaved = 32;
  static constexpr std::uint16_t kUnconfirmedDevice = 64;  // 0.5.0 gives that bit of NodeFaults another meaning
  static constexpr std::uint16_t kPowerOffSent = 128;

  std::uint16_t version;  // 0: there is no extension
  std::uint16_t flags;
  std::uint32_t lease_fed_ms;  // LeaseTerms::fed
  std::uint16_t vouches;       // PublishedCopy::vouches, a bit for each entry; since version 2
  std::uint16_t doubted;       // PublishedCopy::doubted, in the same way
  std::array<std::uint8_t, 244> zero;
  std::array<PoolExtensionLayout, ccm::kMaxPools> pools;  // in the order of the block's entries
};
static_assert(sizeof(StatusExtensionLayout) == sizeof(ccm::AgentExtensionLayout));

}  // namespace hapair::agent
