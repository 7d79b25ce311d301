// Reads a LUN back and compares it with a ledger.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "agent/tools/iscsi/session.h"
#include "deploy/demo/client/ledger.h"

namespace hapair::demo {

struct LostWrite {
  std::uint64_t slot = 0;
  std::uint64_t acknowledged = 0;  // the write that must be there, or a newer one of the same run
  std::string found;
};

struct Verification {
  std::uint64_t slots_checked = 0;
  std::uint64_t lost_count = 0;
  std::vector<LostWrite> lost;  // only the first few
};

// What is wrong with `block` at `slot`; empty if it matches the ledger.
std::string fault_of(const Demands& demands, std::uint64_t slot, std::span<const std::byte> block);

// Reads every slot in the ledger, and reconnects as needed within `patience`. Fails if the LUN could not be read
// completely.
std::expected<Verification, std::string> verify(const iscsi::Target& target, const Demands& demands, Duration patience);

}  // namespace hapair::demo
