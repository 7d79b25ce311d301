// Replaces a file so that a reader sees either the old content or the new.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <string_view>

#include "ccm/base/fd.h"

namespace hapair {

enum class Durability : std::uint8_t { until_reboot, on_disk };

// If `path` is a symbolic link, its target is replaced. The name of an unfinished file ends in '~'.
[[nodiscard]] std::expected<void, std::string> replace_file(const std::string& path, std::string_view content,
                                                            Durability durability, unsigned mode = 0600);
// Replaces a symbolic link itself, and reads none.
[[nodiscard]] std::expected<void, std::string> replace_entry(const std::string& path, std::string_view content,
                                                             Durability durability, unsigned mode = 0600);
// The same for content that `write` produces. It returns false, with errno set, if it fails. The path of the
// unfinished file begins with `prefix`.
[[nodiscard]] std::expected<void, std::string> replace_entry_by(const std::string& path, const std::string& prefix,
                                                                Durability durability, unsigned mode,
                                                                const std::function<bool(const Fd&)>& write);

}  // namespace hapair
