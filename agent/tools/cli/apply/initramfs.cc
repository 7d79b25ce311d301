#include "agent/tools/cli/apply/initramfs.h"

#include <unistd.h>
#include <filesystem>
#include <vector>
#include "agent/base/os/run_to_end.h"
#include "ccm/base/fd.h"
#include "ccm/base/replace_file.h"
#include "ccm/config/early_boot_note.h"

namespace hapair::cli {
namespace {

// Empty if no installed tool has hapair's hook.
std::vector<std::string> initramfs_command() {
  const auto exists = [](const char* path) { return ::access(path, F_OK) == 0; };
  const std::string update = agent::program_named("update-initramfs");
  const std::string dracut = agent::program_named("dracut");
  if (!dracut.empty() && exists("/usr/lib/dracut/modules.d/90hapair")) return {dracut, "--force"};
  if (!update.empty() && exists("/usr/share/initramfs-tools/hooks/hapair")) return {update, "-u"};
  return {};
}

std::string initramfs_record(const agent::AgentConfig& config) { return config.state_dir + "/initramfs-settings"; }

std::string initramfs_settings(const agent::AgentConfig& config) {
  const auto keys = ccm::load_keys(config.pair.key_file);
  return ccm::fingerprint_of_settings(*config.document) + (keys ? ccm::fingerprint_of(keys->link()) : "");
}

}  // namespace

bool has_initramfs_hook() { return !initramfs_command().empty(); }

bool initramfs_is_stale(const agent::AgentConfig& config, bool key_file_changes) {
  if (initramfs_command().empty()) return false;
  if (key_file_changes) return true;
  if (const auto built = read_file(initramfs_record(config), 1024)) return *built != initramfs_settings(config);
  const auto booted = ccm::read_early_boot_note(config.pair.run_dir);
  return !booted || booted->config + booted->key != initramfs_settings(config);
}

std::expected<void, std::string> rebuild_initramfs(const agent::AgentConfig& config) {
  const std::vector<std::string> command = initramfs_command();
  if (command.empty()) return {};
  const agent::ProcessResult result = agent::run_tool(command, std::chrono::minutes(15));
  if (!result.succeeded()) return std::unexpected(agent::objection_of(result, command.front()));
  std::error_code ignored;
  std::filesystem::create_directories(config.state_dir, ignored);
  return replace_file(initramfs_record(config), initramfs_settings(config), Durability::on_disk);
}

}  // namespace hapair::cli
