#include "ccm/config/accepted_config.h"

#include <unistd.h>

#include <filesystem>
#include <nlohmann/json.hpp>
#include <span>

#include "ccm/base/crc32c.h"
#include "ccm/base/fd.h"
#include "ccm/base/replace_file.h"
#include "ccm/config/document.h"
#include "ccm/config/pair_config.h"

namespace hapair::ccm {

std::string run_dir_named_in(const std::string& config_file) {
  constexpr std::string_view kKey = "\"run_dir\"";
  const std::string text = read_file(config_file, kMaxConfigBytes).value_or("");
  for (std::size_t at = text.find(kKey); at != std::string::npos; at = text.find(kKey, at + 1)) {
    const std::size_t line = text.rfind('\n', at) + 1;
    const std::string_view start = std::string_view(text).substr(text.find_first_not_of(" \t", line));
    if (start.starts_with("//") || start.starts_with('#')) continue;
    const std::size_t quote = text.find_first_not_of(" \t\r\n:", at + kKey.size());
    if (quote == std::string::npos || text[quote] != '"') continue;
    return text.substr(quote + 1, text.find('"', quote + 1) - quote - 1);
  }
  return std::string(definition_of("run_dir").text);
}

// The copy's name hashes the file's path and the boot ID, so it is never used for another file or after a reboot.
AcceptedConfig::AcceptedConfig(std::string_view program, const std::string& config_file, const std::string& run_dir) {
  std::error_code ignored;
  const std::string origin =
      std::filesystem::absolute(config_file, ignored).string() + read_file(kKernelsBootId, 256).value_or("");
  path_ = run_dir + "/" + std::string(program) + "-" + std::to_string(crc32c(std::as_bytes(std::span(origin)))) +
          ".accepted";
}

bool AcceptedConfig::exists() const { return ::access(path_.c_str(), R_OK) == 0; }

std::expected<void, std::string> AcceptedConfig::save(const nlohmann::json& document) const {
  std::error_code ignored;
  std::filesystem::create_directories(std::filesystem::path(path_).parent_path(), ignored);
  return replace_file(path_, document.dump(), Durability::until_reboot);
}

void AcceptedConfig::remove() const { ::unlink(path_.c_str()); }

}  // namespace hapair::ccm
