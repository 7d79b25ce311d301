// Derives a rail's early_boot from its interface in the running system.
#pragma once

#include <cstdint>
#include <expected>
#include <filesystem>
#include <string>

#include "ccm/config/early_boot_config.h"

namespace hapair::cli {

// Returns the physical interface below a VLAN or an InfiniBand partition; otherwise `interface` itself.
std::string port_of(const std::filesystem::path& root, const std::string& interface);

// `rdma_device` is empty if there is none. The error says why the rail cannot start in an initramfs: "bond0 is a bond".
std::expected<ccm::EarlyBootConfig, std::string> survey_early_boot(const std::filesystem::path& root,
                                                                   const std::string& interface,
                                                                   std::uint8_t prefix_length,
                                                                   const std::string& rdma_device);

// The value of "early_boot", on one line.
std::string early_boot_json(const ccm::EarlyBootConfig& config, bool verbs);

}  // namespace hapair::cli
