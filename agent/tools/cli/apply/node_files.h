// The files that `hapair apply` reads and writes on the node where it runs.
#pragma once

#include <sys/stat.h>
#include <expected>
#include <optional>
#include <string>
#include <vector>
#include "agent/config/agent_config.h"
#include "agent/tools/cli/apply/backup_file.h"
#include "agent/tools/client/contact.h"
#include "ccm/base/fd.h"

namespace hapair::cli {

// Loads a configuration that is not installed yet, from a private folder.
class StagedConfig {
 public:
  // Messages name the file as `shown_as`.
  StagedConfig(const std::string& text, const std::string& node, std::string shown_as);
  StagedConfig(const StagedConfig&) = delete;
  StagedConfig& operator=(const StagedConfig&) = delete;
  ~StagedConfig();

  [[nodiscard]] const std::expected<agent::AgentConfig, std::vector<std::string>>& config() const { return config_; }
  // Replaces the temporary file's name in messages.
  [[nodiscard]] std::vector<std::string> shown(std::vector<std::string> lines) const;

 private:
  std::string shown_as_;
  std::string folder_;
  std::expected<agent::AgentConfig, std::vector<std::string>> config_;
};

// The configuration that a daemon has accepted since the boot. `program` is "hapaird" or "ccmd".
std::optional<agent::AgentConfig> active_config(const Common& common, const char* program);

// Holds the fingerprint of the configuration that was last installed.
inline std::string applied_record(const Common& common) { return common.config + ".applied"; }
// Exists while a restore that began on this node is unfinished. It holds the backup's checksum.
inline std::string restore_marker(const Common& common) { return common.config + ".restoring"; }
// Holds this node's name, which selects its section of the configuration.
std::string node_name_file(const Common& common);

// Covers every key in the file; empty if the file is missing or invalid.
std::string key_file_fingerprint(const std::string& file);

// Keeps the previous content as FILE~, and the previous owner. The mode is never loosened.
std::expected<void, std::string> install_file(const std::string& path, const std::string& content, unsigned mode);
FileAttributes attributes_of(const struct stat& info);
// An owner that this node does not know is replaced by the caller.
bool set_owner(const std::string& path, const FileAttributes& attributes);
std::expected<void, std::string> create_file(const std::string& path, const std::string& content,
                                             const FileAttributes& attributes);

// Excludes the steps of other runs on this node for as long as the descriptor is open. A step can outlast its run.
std::expected<Fd, std::string> lock_configuration(const Common& common, Duration wait_limit);

}  // namespace hapair::cli
