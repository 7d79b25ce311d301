// Built-in faults that exhaust or disturb a node's CPU, memory, state disk, clock or storage progress. Each ends when
// its guardian does.
#pragma once

#include <chrono>
#include <expected>
#include <memory>
#include <string>

#include "agent/drills/deeds.h"
#include "ccm/base/time.h"

namespace hapair::drills {

std::unique_ptr<Deed> processor_deed();
// Takes 95 % of the memory, in a process that is the OOM killer's first choice.
std::unique_ptr<Deed> memory_deed();
// Refused if `folder` shares its file system with other data.
std::expected<std::unique_ptr<Deed>, std::string> disk_deed(const std::string& folder);
// Sets the clock an hour ahead. Undoes only the remaining offset, because NTP may have corrected it.
std::unique_ptr<Deed> clock_deed();
// A consumer of the local ccmd reports no I/O progress, with this limit. No real I/O is delayed.
inline constexpr Duration kStallLimit = std::chrono::seconds(1);
std::unique_ptr<Deed> stall_deed(const std::string& ccm_socket);

}  // namespace hapair::drills
