// What a decision on the node slot means (node_slot.h). Its owner made it, and its epoch encodes the kind.
#pragma once

#include <cstdint>

#include "ccm/wire/ownership_slot.h"

namespace hapair::agent {

enum class SlotDecision : std::uint8_t {
  answer,      // the owner has dealt with the partner's challenge or revocation
  challenge,   // the partner cannot renew its lease until it has answered
  revocation,  // the same, and it must give up its pools first
};

// A ballot may raise the proposed epoch above an abandoned vote, so each kind has a range in each instance.
inline constexpr std::uint64_t kEpochsPerKind = 256;
inline constexpr std::uint64_t kSlotDecisions = 3;

constexpr Epoch epoch_for(SlotDecision kind, std::uint64_t instance) {
  return Epoch((instance * kSlotDecisions + static_cast<std::uint64_t>(kind)) * kEpochsPerKind);
}

constexpr SlotDecision kind_of(const ccm::OwnershipValue& value) {
  return static_cast<SlotDecision>(value.epoch.value() / kEpochsPerKind % kSlotDecisions);
}

}  // namespace hapair::agent
