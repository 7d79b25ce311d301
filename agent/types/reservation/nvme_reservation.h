// Encodes and parses the reservation commands of NVMe (NVM Express Base Specification 2.0, 7.2 to 7.5), in the terms of
// persistent_reserve.h. A disk's answer is untrusted, so its lengths are checked.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>

#include "agent/types/reservation/persistent_reserve.h"

namespace hapair::agent {

using NvmeHostId = std::array<std::uint8_t, 16>;

struct NvmeReserveCommand {
  std::uint8_t opcode = 0;
  std::uint32_t options = 0;  // command dword 10
  std::array<std::uint8_t, 16> keys{};
  std::uint32_t key_bytes = 0;
};

// No command ignores the existing key: Linux's target would register a preempted host again. So `register_key` needs
// the key that this host has now, and fails with a conflict if that has changed.
NvmeReserveCommand nvme_command(const ReserveOut& command, std::optional<ReservationKey> key_of_this_host,
                                bool through_power_loss);
// For the extended data structure. A host counts once, however many controllers it has.
std::expected<DiskReservations, std::string> parse_nvme_report(std::span<const std::uint8_t> report,
                                                               const NvmeHostId& this_host);

}  // namespace hapair::agent
