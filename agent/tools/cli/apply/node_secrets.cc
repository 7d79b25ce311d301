#include "agent/tools/cli/apply/node_secrets.h"

#include <pwd.h>
#include <unistd.h>
#include <set>
#include "agent/base/os/folders.h"
#include "agent/tools/cli/apply/node_files.h"
#include "agent/tools/cli/setup/value_check.h"
#include "agent/types/needs.h"

namespace hapair::cli {
namespace {

constexpr std::size_t kLargestSecretBytes = std::size_t{1} << 20U;

std::set<std::string> dashboard_files(const agent::AgentConfig& config) {
  std::set<std::string> paths;
  for (const char* key : {"certificate", "certificate_key", "fleet/ca_file", "fleet/login_file"}) {
    const nlohmann::json::json_pointer place(std::string("/dashboard/") + key);
    if (config.document->contains(place) && config.document->at(place).is_string())
      paths.insert(config.document->at(place).get<std::string>());
  }
  return paths;
}

std::set<std::string> named_files(const agent::AgentConfig& config) {
  std::set<std::string> paths = dashboard_files(config);
  paths.insert(config.pair.key_file);
  for (const std::string& path : password_files(config)) paths.insert(path);
  for (const agent::PoolConfig& pool : config.pools) {
    for (const agent::Need& need : agent::needs_of(pool)) {
      if (need.kind == agent::Need::Kind::file) paths.insert(need.name);
    }
  }
  paths.erase("");
  return paths;
}

}  // namespace

std::expected<Backup::Files, std::string> collect_secrets(const agent::AgentConfig& config) {
  Backup::Files files;
  for (const std::string& path : named_files(config)) {
    auto content = read_file(path, kLargestSecretBytes);
    if (!content) return std::unexpected(content.error());
    files[path] = std::move(*content);
  }
  return files;
}

std::expected<void, std::string> check_restorable(const Common& common, const Delivery& delivery,
                                                  const agent::AgentConfig& config) {
  const std::string& key_file = config.pair.key_file;
  if (!delivery.secrets.contains(key_file)) return std::unexpected("the backup lacks " + key_file);
  const auto differs = [](const std::string& path, const std::string& content) {
    return path_exists(path) && read_file(path, ccm::kMaxConfigBytes) != content;
  };
  const std::string other = differs(common.config, delivery.text)                   ? common.config
                            : differs(key_file, delivery.secrets.at(key_file))      ? key_file
                            : differs(node_name_file(common), delivery.node + "\n") ? node_name_file(common)
                                                                                    : "";
  if (other.empty()) return {};
  return std::unexpected(other +
                         " exists and differs from the backup. A restore needs two fresh servers; to replace "
                         "one, run hapair join on the other");
}

std::expected<void, std::string> restore_secrets(const Common& common, const Delivery& delivery,
                                                 const agent::AgentConfig& config) {
  if (auto fresh = check_restorable(common, delivery, config); !fresh) return fresh;
  for (const std::string& path : named_files(config)) {
    if (!delivery.secrets.contains(path)) continue;
    if (auto done = install_file(path, delivery.secrets.at(path), 0600); !done) return done;
    const passwd* reader = dashboard_files(config).contains(path) ? ::getpwnam("hapair-dashboard") : nullptr;
    if (reader != nullptr && ::chown(path.c_str(), reader->pw_uid, reader->pw_gid) != 0)
      return std::unexpected(errno_text(path));
  }
  return {};
}

}  // namespace hapair::cli
