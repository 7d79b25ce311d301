// What an early ccmd leaves in run_dir, for the service that adopts it and for hapaird, which reports its problems.
#pragma once

#include <sys/types.h>

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>
#include "ccm/wire/link_keys.h"
#include "ccm/wire/mac.h"

namespace hapair::ccm {

// run_dir/early-boot.json.
struct EarlyBootNote {
  pid_t pid = 0;
  std::string version;
  std::string config;  // fingerprint of the early ccmd's configuration; `key` is that of its keys
  std::string key;
  std::vector<std::string> problems;
};
std::optional<EarlyBootNote> read_early_boot_note(const std::string& run_dir);
[[nodiscard]] std::expected<void, std::string> write_early_boot_note(const std::string& run_dir,
                                                                     const EarlyBootNote& note);

// A hexadecimal hash that allows comparison without revealing the content.
std::string fingerprint_of_file(const std::string& file);
// Covers only the keys that ccmd reads, so that a change of the pools leaves an initramfs current.
std::string fingerprint_of_settings(const nlohmann::json& document);
std::string fingerprint_of(const Key& key);
// Covers all keys that ccmd uses. Outside a key rotation, it is the fingerprint of the current key.
std::string fingerprint_of(const LinkKeys& keys);

}  // namespace hapair::ccm
