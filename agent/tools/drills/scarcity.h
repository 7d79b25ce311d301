// Built-in faults that exhaust or disturb a node's CPU, memory, state disk, clock or storage progress. Each ends when
// its guardian does.
#pragma once

#include <chrono>
#include <expected>
#include <memory>
#include <string>

#include "agent/tools/drills/fault_injectors.h"
#include "ccm/base/time.h"

namespace hapair::drills {

std::unique_ptr<FaultInjector> processor_injector();
// Takes 95 % of the memory, in a process that is the OOM killer's first choice.
std::unique_ptr<FaultInjector> memory_injector();
// Refused if `folder` shares its file system with other data.
std::expected<std::unique_ptr<FaultInjector>, std::string> disk_injector(const std::string& folder);
// Sets the clock an hour ahead. Undoes only the remaining offset, because NTP may have corrected it.
std::unique_ptr<FaultInjector> clock_injector();
// Registers a consumer with the local ccmd that reports stalled I/O, with this stall timeout. No real I/O is delayed.
inline constexpr Duration kStallLimit = std::chrono::seconds(1);
std::unique_ptr<FaultInjector> stall_injector(const std::string& ccm_socket);

}  // namespace hapair::drills
