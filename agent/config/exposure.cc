#include "agent/config/exposure.h"

#include <sys/stat.h>

#include <algorithm>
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
  if (struct stat info{}; ::stat(path.c_str(), &info) == 0 && (info.st_mode & S_IROTH) != 0)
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

std::vector<Exposure> exposures_of(const AgentConfig& config) {
  std::vector<Exposure> found;
  // `config` may be about to replace the file, with a stricter mode.
  for (const std::string& file : {config.source.file(), config.source.file() + "~"}) {
    const std::string text = read_file(file, ccm::kMaxConfigBytes).value_or("");
    if (has_passwords(nlohmann::json::parse(text, nullptr, false, true))) check_secret(file, found);
  }
  for (const std::string& path : password_files(config)) check_secret(path, found);
  return found;
}

}  // namespace hapair::agent
