// Asks the kernel whether anything on this node can still write to a pool's storage. It opens block devices, which can
// block in the kernel, so it runs in a process of its own.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace hapair::agent {

inline constexpr int kStorageInUse = 4;  // the exit status of hapaird --check-storage

// Each item is a Usage::text(), or "id:" and a BlockDevice::id(). Returns a sentence that names the holder, or nothing
// if all are free. udev rules and ending containers hold a device briefly, so a holder must stay for two seconds.
std::optional<std::string> find_holder(const std::vector<std::string>& items);

}  // namespace hapair::agent
