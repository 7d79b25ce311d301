#include "ccm/config/accepted_config.h"

#include <unistd.h>

#include <filesystem>
#include <nlohmann/json.hpp>
#include <span>

#include "ccm/base/crc32c.h"
#include "ccm/base/fd.h"
#include "ccm/base/replace_file.h"
#include "ccm/config/document.h"
#include "ccm/config/json_tokens.h"
#include "ccm/config/pair_config.h"

namespace hapair::ccm {

std::string run_dir_named_in(const std::string& config_file) {
  const std::string text = read_file(config_file, kMaxConfigBytes).value_or("");
  for (Token key = next_token(text, 0); !key.text.empty(); key = next_token(text, key.end())) {
    if (key.text != R"("run_dir")") continue;
    const Token next = next_token(text, key.end());
    if (const auto folder = (next.is_one_of(":") ? next_token(text, next.end()) : next).string_value()) return *folder;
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
  const std::string text = document.dump();
  if (replace_file(path_, text, Durability::until_reboot)) return {};
  // A restart must not go back to the old copy, and its space may be enough for the new one.
  remove();
  return replace_file(path_, text, Durability::until_reboot);
}

void AcceptedConfig::remove() const { ::unlink(path_.c_str()); }

}  // namespace hapair::ccm
