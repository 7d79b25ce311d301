#include "agent/tools/cli/apply/missing_files.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>
#include "agent/config/exposure.h"
#include "agent/config/named_files.h"
#include "agent/tools/cli/apply/backup_collection.h"

namespace hapair::cli {
namespace {

bool is_in_package_folder(const std::string& path) {
  constexpr std::array kFolders{"/bin/", "/lib/", "/sbin/", "/usr/"};
  return !path.starts_with("/usr/local/") &&
         std::ranges::any_of(kFolders, [&path](const char* folder) { return path.starts_with(folder); });
}

}  // namespace

// Outside /etc, an agent's parameter may name a log, a PID file or data.
std::set<std::string> files_to_offer(const agent::AgentConfig& partners) {
  std::set<std::string> paths = agent::trusted_files(partners);
  for (const std::string& path : agent::named_paths(partners)) {
    if (path.starts_with("/etc/")) paths.insert(path);
  }
  for (const std::string& path : agent::password_files(partners)) paths.erase(path);
  paths.erase(partners.pair.key_file);
  std::erase_if(paths, [](const std::string& path) {
    std::error_code ignored;
    return is_in_package_folder(path) || !std::filesystem::is_regular_file(path, ignored);
  });
  return paths;
}

std::expected<Delivery, std::string> delivery_of_files(const std::set<std::string>& paths) {
  CollectedFiles files;
  for (const std::string& path : paths) collect_file(path, true, files);
  if (!files.left_out.empty())
    return std::unexpected(files.left_out.begin()->first + " cannot be copied: " + files.left_out.begin()->second);
  Delivery delivery;
  delivery.secrets = std::move(files.contents);
  delivery.attributes = std::move(files.attributes);
  delivery.lock_wait_s = 30;
  return delivery;
}

void plan_missing_files(const Delivery& delivery, NodePlan& plan) {
  for (const std::string& path : delivery.offered_files) {
    // A link may lead to a file system that is not mounted yet.
    if (std::error_code ignored; std::filesystem::exists(std::filesystem::symlink_status(path, ignored))) continue;
    plan.missing_files.insert(path);
    const auto names_it = [&path](const std::string& line) { return line.contains(path); };
    std::erase_if(plan.problems, names_it);
    std::erase_if(plan.warnings, names_it);
  }
}

}  // namespace hapair::cli
