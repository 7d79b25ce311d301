// Replaces a file so that a reader sees either the old content or the new.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace hapair {

enum class Durability : std::uint8_t { until_reboot, on_disk };

// Only the owner can read the new file. If `path` is a symbolic link, its target is replaced.
[[nodiscard]] std::expected<void, std::string> replace_private_file(const std::string& path, std::string_view content,
                                                                    Durability durability);

}  // namespace hapair
