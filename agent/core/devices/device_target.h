// Decides which machine a BMC controls, from the system GUIDs that it and the nodes' own BMCs report. Pure.
#pragma once

#include <cstdint>
#include <string_view>

namespace hapair::agent {

// The numbers are stored on disk.
enum class DeviceTarget : std::uint8_t { unknown = 0, partner = 1, this_node = 2, stranger = 3 };

// An empty GUID is unknown. Some vendors give every board the same one, which then tells nothing.
constexpr DeviceTarget target_of(std::string_view device, std::string_view own, std::string_view partner) {
  if (device.empty() || partner.empty() || own == partner) return DeviceTarget::unknown;
  if (device == partner) return DeviceTarget::partner;
  return device == own ? DeviceTarget::this_node : DeviceTarget::stranger;
}

}  // namespace hapair::agent
