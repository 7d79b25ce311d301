// nftables rules that drop only the pair's own packets. They use a separate table, which is deleted afterwards.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "ccm/config/pair_config.h"

namespace hapair::drills {

enum class Cut : std::uint8_t {
  first_rail,
  all_rails,
  first_network_in,  // incoming packets only
  everything,        // every rail and heartbeat network
  some,              // 20 % of the incoming packets on every rail and heartbeat network
};

inline constexpr const char* kFilterTable = "inet hapair_drill";

// Input for `nft -f -`. Empty if the rails use shared memory. The error names a rail that bypasses the kernel's filter,
// or what is missing.
std::expected<std::string, std::string> filter_rules(const ccm::PairConfig& pair, Cut cut);

}  // namespace hapair::drills
