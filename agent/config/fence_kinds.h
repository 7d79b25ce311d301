// The types of fence devices. Other code asks a device's FenceType what it can do.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace hapair::agent {

class FenceType;

enum class FenceKind : std::uint8_t {
  agent,   // a program with the interface of the fence-agents package
  scsi,    // hapair-reserve: takes all pools' disks, which only stops writes
  poison,  // orders the partner's ccmd over a rail to stop its pools or to reset
  ipmi,    // the partner's BMC, through ipmitool
};

const FenceType& agent_fence_type();
const FenceType& scsi_fence_type();
const FenceType& poison_fence_type();
const FenceType& ipmi_fence_type();

// Both arrays are in the order of FenceKind.
inline constexpr auto kFenceKindNames = std::to_array<std::string_view>({"agent", "scsi", "poison", "ipmi"});
inline constexpr std::array kFenceTypes{agent_fence_type, scsi_fence_type, poison_fence_type, ipmi_fence_type};
static_assert(kFenceKindNames.size() == kFenceTypes.size());

}  // namespace hapair::agent
