// The steps of `hapair pool grow` on this node.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include "agent/tools/cli/apply/node_messages.h"
#include "agent/tools/client/contact.h"
#include "agent/types/pool_config.h"

namespace hapair::cli {

// The pool as hapaird runs it. Fails if the rules refuse it.
std::expected<agent::PoolConfig, std::string> pool_for_growth(const Common& common, const std::string& name);
std::expected<control::v1::PoolStatus, std::string> state_of_pool(const Common& common, const std::string& name);
// Makes the kernel see the present size of the pool's disks, and returns their sum in bytes.
std::expected<std::uint64_t, std::string> rescan_pool(const Common& common, const std::string& pool);
// Grows each layer, from the disks upward. Returns the sentences for the operator.
std::expected<std::vector<std::string>, std::string> grow_pool(const Common& common, const Delivery& delivery);

}  // namespace hapair::cli
