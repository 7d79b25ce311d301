#include "agent/config/exposure.h"

#include <sys/stat.h>
#include <unistd.h>
#include <set>

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "agent/base/os/secrets.h"
#include "agent/config/dashboard_config.h"
#include "agent/config/fence_config.h"
#include "agent/config/named_files.h"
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

// Only an entry's owner can replace it in a sticky folder.
void check_mode(const std::string& path, bool secret, std::vector<Exposure>& found) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0 || (S_ISDIR(info.st_mode) && (info.st_mode & S_ISVTX) != 0)) return;
  const std::string word = shell_quoted(path);
  const bool group_writes = (info.st_mode & S_IWGRP) != 0 && info.st_gid != ::getegid();
  if ((info.st_mode & S_IWOTH) != 0 || group_writes || (info.st_uid != 0 && info.st_uid != ::geteuid()))
    found.push_back({"other accounts can change " + path, "run: chown root " + word + " && chmod go-w " + word});
  if (secret && (info.st_mode & S_IROTH) != 0)
    found.push_back({"every account can read the passwords in " + path, "run: chmod o-r " + word});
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
  const std::string file = config.source.file();
  check_mode(file, config.document && has_passwords(*config.document), found);
  const std::string backup = read_file(file + "~", ccm::kMaxConfigBytes).value_or("");
  check_mode(file + "~", has_passwords(nlohmann::json::parse(backup, nullptr, false, true)), found);
  check_mode(std::filesystem::path(file).parent_path(), false, found);
  const std::vector<std::string> passwords = password_files(config);
  for (const std::string& path : passwords) check_mode(path, true, found);
  std::set<std::string> others;
  for (const std::string& path : trusted_files(config))
    others.insert({path, std::filesystem::path(path).parent_path()});
  others.erase(std::filesystem::path(file).parent_path());
  for (const std::string& path : others) {
    if (std::ranges::count(passwords, path) == 0) check_mode(path, false, found);
  }
  if (const auto dashboard = load_dashboard_config(file);
      dashboard && dashboard->actions && dashboard->users.empty() && !dashboard->operations)
    found.push_back({"every local account can stop pools through the dashboard",
                     "set dashboard.users, or list what anyone may do in dashboard.operations"});
  return found;
}

}  // namespace hapair::agent
