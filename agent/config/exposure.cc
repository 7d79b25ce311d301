#include "agent/config/exposure.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "agent/base/os/secrets.h"
#include "agent/config/fence_config.h"
#include "ccm/base/fd.h"
#include "ccm/base/shell_quoted.h"

namespace hapair::agent {
namespace {

bool has_passwords(const nlohmann::json& value) {
  if (!value.is_structured()) return false;
  for (const auto& [key, member] : value.items()) {
    if (names_password(key) || has_passwords(member)) return true;
  }
  return false;
}

void check_secret(const std::string& path, std::vector<Exposure>& found) {
  const auto others_may = [](const std::filesystem::path& file, mode_t right) {
    struct stat info{};
    return ::stat(file.c_str(), &info) == 0 && (info.st_mode & right) != 0;
  };
  std::error_code ignored;
  std::filesystem::path place = std::filesystem::canonical(path, ignored);
  bool readable = others_may(place, S_IROTH);
  while (readable && place.has_relative_path()) readable = others_may(place = place.parent_path(), S_IXOTH);
  if (readable)
    found.push_back({"every account can read the passwords in " + path, "run: chmod o-r " + shell_quoted(path)});
}

}  // namespace

std::vector<std::string> password_files(const AgentConfig& config) {
  std::vector<std::string> files;
  for (const FenceDeviceConfig& device : config.fencing.devices) {
    const auto file = fence_option(device, "password_file");
    if (file && std::ranges::count(files, *file) == 0) files.push_back(*file);
  }
  return files;
}

bool text_has_passwords(const std::string& configuration) {
  return has_passwords(nlohmann::json::parse(configuration, nullptr, false, true));
}

std::vector<Exposure> exposures_of(const AgentConfig& config) {
  std::vector<Exposure> found;
  // `config` may be about to replace the file, with a stricter mode.
  for (const std::string& file : {config.source.file(), config.source.file() + "~"}) {
    if (text_has_passwords(read_file(file, ccm::kMaxConfigBytes).value_or(""))) check_secret(file, found);
  }
  for (const std::string& path : password_files(config)) check_secret(path, found);
  return found;
}

}  // namespace hapair::agent
