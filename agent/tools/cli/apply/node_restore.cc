#include "agent/tools/cli/apply/node_restore.h"

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <ranges>
#include "agent/base/os/folders.h"
#include "agent/config/named_files.h"
#include "agent/tools/cli/apply/daemon_control.h"
#include "agent/tools/cli/apply/node_files.h"
#include "agent/tools/cli/apply/node_inspection.h"
#include "agent/tools/cli/apply/pair_file.h"
#include "agent/types/setup/plan_text.h"
#include "ccm/config/keys.h"

namespace hapair::cli {
namespace {

bool has_other_content(const std::string& path, const std::string& content) {
  return path_exists(path) && read_file(path, kMaxBackupBytes) != content;
}

// A top-level key of this node. The configuration may not load before its files are there.
nlohmann::json setting_of(const Delivery& delivery, const std::string& key) {
  const ConfigText file(delivery.text);
  const std::string value = file.value(path_for_node(file, delivery.node, {key}));
  return value.empty() ? nlohmann::json() : parse_config_text("{\"value\": " + value + "}")["value"];
}

std::string path_setting_of(const Delivery& delivery, const std::string& key) {
  const nlohmann::json value = setting_of(delivery, key);
  return value.is_string() ? value.get<std::string>() : std::string(ccm::definition_of(key).text);
}

// A backup of 0.4.0 has no attributes. Its files are secrets, and some are the dashboard's.
FileAttributes attributes_for(const Delivery& delivery, const std::string& path) {
  if (const auto saved = delivery.attributes.find(path); saved != delivery.attributes.end()) return saved->second;
  const bool of_dashboard = setting_of(delivery, "dashboard").dump().contains(in_json(path));
  return {0600, of_dashboard ? "hapair-dashboard" : "", of_dashboard ? "hapair-dashboard" : ""};
}

// A folder may be all that protects a file. Their attributes are saved under names that end with a slash.
std::expected<void, std::string> create_folders_for(const std::string& path, const Delivery& delivery) {
  for (const auto& [folder, attributes] : delivery.attributes) {
    if (!folder.ends_with('/') || !path.starts_with(folder) || path_exists(folder)) continue;
    if (::mkdir(folder.c_str(), 0700) != 0 || !set_owner(folder, attributes) ||
        ::chmod(folder.c_str(), attributes.mode & 0777U) != 0)
      return std::unexpected(errno_text(folder));
  }
  return {};
}

std::expected<void, std::string> create_if_missing(const std::string& path, const std::string& target,
                                                   const Delivery& delivery) {
  if (path_exists(target)) return {};
  if (auto done = create_folders_for(path, delivery); !done) return done;
  return create_file(target, delivery.secrets.at(path), attributes_for(delivery, path));
}

void replace_all(std::string& text, const std::string& old, const std::string& fresh) {
  for (std::size_t at = text.find(old); at != std::string::npos; at = text.find(old, at + fresh.size()))
    text.replace(at, old.size(), fresh);
}

// A private folder in memory. Unlike /run, it lets programs run.
struct RehearsalFolder {
  std::string path = "/dev/shm/hapair-restore-XXXXXX";
  bool exists = ::mkdtemp(path.data()) != nullptr;

  RehearsalFolder() = default;
  RehearsalFolder(const RehearsalFolder&) = delete;
  RehearsalFolder& operator=(const RehearsalFolder&) = delete;
  ~RehearsalFolder() {
    std::error_code ignored;
    if (exists) std::filesystem::remove_all(path, ignored);
  }
};

std::expected<void, std::string> rehearse(const Common& common, Delivery delivery, RestorePlan& plan) {
  const RehearsalFolder folder;
  if (!folder.exists) return std::unexpected(errno_text(folder.path));
  const std::string key_file = path_setting_of(delivery, "key_file");
  for (const std::string& path : plan.new_files) {
    if (auto done = create_file(folder.path + path, delivery.secrets.at(path), attributes_for(delivery, path)); !done)
      return done;
    if (path != key_file) replace_all(delivery.text, in_json(path), in_json(folder.path + path));
  }
  const StagedConfig staged(delivery.text, delivery.node, common.config);
  if (staged.config()) {
    for (const std::string& path : agent::trusted_files(*staged.config())) {
      if (!path_exists(path) && !delivery.secrets.contains(path)) plan.missing_files.push_back(path);
    }
    delivery.secrets.clear();
    delivery.key_fingerprint = key_file_fingerprint(key_file);
    // A restore that has started the daemons has passed these checks.
    if (!optional_status(common)) {
      plan.problems = plan_node(common, delivery, staged).problems;
      plan.unready = unready_changed_pools(common, *staged.config(), false);
    }
  } else {
    plan.problems = staged.config().error();
  }
  for (std::string& problem : plan.problems) replace_all(problem, folder.path, "");
  return {};
}

}  // namespace

std::expected<void, std::string> check_restorable(const Common& common, const Delivery& delivery) {
  constexpr const char* kRemedy = ". A restore needs two fresh servers; to replace one, run hapair join on the other";
  if (parse_config_text(delivery.text).is_discarded()) return std::unexpected("the backup's configuration is invalid");
  const std::string key_file = path_setting_of(delivery, "key_file");
  if (!delivery.secrets.contains(key_file)) return std::unexpected("the backup lacks " + key_file);
  const bool in_use = systemctl({"is-active", "--quiet", "hapaird.service"}) ||
                      systemctl({"is-active", "--quiet", "ccmd.service"}) ||
                      (path_exists(common.config) &&
                       (optional_status(common) || path_exists(path_setting_of(delivery, "state_dir") + "/state")));
  const bool complete =
      path_exists(common.config) && std::ranges::all_of(std::views::keys(delivery.secrets), path_exists);
  if (in_use && !(delivery.resumes && complete)) return std::unexpected(std::string("this server is in use") + kRemedy);
  const std::array<std::pair<std::string, std::string>, 3> fixed{{{common.config, delivery.text},
                                                                  {key_file, delivery.secrets.at(key_file)},
                                                                  {node_name_file(common), delivery.node + "\n"}}};
  for (const auto& [path, content] : fixed) {
    if (has_other_content(path, content))
      return std::unexpected(path + " exists and differs from the backup" + kRemedy);
  }
  return {};
}

std::expected<RestorePlan, std::string> plan_restore(const Common& common, const Delivery& delivery) {
  if (auto fresh = check_restorable(common, delivery); !fresh) return std::unexpected(fresh.error());
  RestorePlan plan;
  for (const auto& [path, content] : delivery.secrets) {
    if (!path.starts_with('/') || path.contains("/../"))
      return std::unexpected("the backup has the path " + in_json(path));
    if (!path_exists(path)) plan.new_files.push_back(path);
    if (has_other_content(path, content)) plan.kept_files.push_back(path);
  }
  if (auto rehearsed = rehearse(common, delivery, plan); !rehearsed) return std::unexpected(rehearsed.error());
  return plan;
}

std::expected<void, std::string> restore_files(const Common& common, const Delivery& delivery) {
  if (auto fresh = check_restorable(common, delivery); !fresh) return fresh;
  for (const auto& [path, content] : delivery.secrets) {
    const std::string target = has_other_content(path, content) ? path + kBackupCopySuffix : path;
    if (auto done = create_if_missing(path, target, delivery); !done) return done;
  }
  return {};
}

std::expected<void, std::string> create_missing_files(const Delivery& delivery) {
  for (const auto& [path, owners] : delivery.attributes) {
    if (!delivery.secrets.contains(path)) continue;
    if (!owners.user.empty() && ::getpwnam(owners.user.c_str()) == nullptr)
      return std::unexpected(path + " belongs to the user " + owners.user + "; create that user on both nodes");
    if (!owners.group.empty() && ::getgrnam(owners.group.c_str()) == nullptr)
      return std::unexpected(path + " belongs to the group " + owners.group + "; create that group on both nodes");
  }
  for (const auto& [path, content] : delivery.secrets) {
    if (auto done = create_if_missing(path, path, delivery); !done) return done;
  }
  return {};
}

// If the backup does not have them, only those who need the file may read it.
FileAttributes configuration_attributes(const Delivery& delivery) {
  if (const auto saved = delivery.attributes.find(kConfigurationAttributes); saved != delivery.attributes.end())
    return saved->second;
  const bool has_dashboard = !setting_of(delivery, "dashboard").is_null() && !has_password(delivery.text);
  return has_dashboard ? FileAttributes{0640, "", "hapair"} : FileAttributes();
}

}  // namespace hapair::cli
