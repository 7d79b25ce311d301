#include "agent/tools/cli/apply/node_files.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cstdlib>
#include <filesystem>
#include <utility>
#include "agent/config/exposure.h"
#include "ccm/base/lock_file.h"
#include "ccm/base/replace_file.h"
#include "ccm/config/accepted_config.h"
#include "ccm/config/early_boot_note.h"

namespace hapair::cli {

StagedConfig::StagedConfig(const std::string& text, const std::string& node, std::string shown_as)
    : shown_as_(std::move(shown_as)),
      folder_(::geteuid() == 0 ? "/run/hapair-apply-XXXXXX" : "/tmp/hapair-apply-XXXXXX") {
  if (::mkdtemp(folder_.data()) == nullptr) {
    config_ = std::unexpected(std::vector{errno_text(std::exchange(folder_, ""))});
    return;
  }
  const std::string file = folder_ + "/hapair.json";
  if (const auto written = replace_file(file, text, Durability::until_reboot); !written) {
    config_ = std::unexpected(std::vector{written.error()});
    return;
  }
  auto document = ccm::load_document(file, node);
  auto config = document ? agent::read_agent_config(std::move(*document), agent::AgentPlaces::from_environment())
                         : std::unexpected(document.error());
  if (config) {
    config_ = std::move(*config);
  } else {
    config_ = std::unexpected(shown(config.error().lines()));
  }
}

StagedConfig::~StagedConfig() {
  std::error_code ignored;
  if (!folder_.empty()) std::filesystem::remove_all(folder_, ignored);
}

std::vector<std::string> StagedConfig::shown(std::vector<std::string> lines) const {
  const std::string file = folder_ + "/hapair.json";
  for (std::string& line : lines) {
    for (std::size_t at = line.find(file); at != std::string::npos; at = line.find(file, at + shown_as_.size()))
      line.replace(at, file.size(), shown_as_);
  }
  return lines;
}

std::optional<agent::AgentConfig> active_config(const Common& common, const char* program) {
  auto config = agent::load_agent_config(
      ccm::AcceptedConfig(program, common.config, ccm::run_dir_named_in(common.config)).path());
  if (!config) return std::nullopt;
  return std::move(*config);
}

std::string node_name_file(const Common& common) {
  return std::filesystem::path(common.config).replace_filename("node");
}

std::string key_file_fingerprint(const std::string& file) {
  const auto keys = ccm::load_keys(file);
  return keys ? ccm::fingerprint_of(keys->storage) + ccm::fingerprint_of(keys->link()) : "";
}

std::expected<void, std::string> install_file(const std::string& path, const std::string& content, unsigned mode) {
  std::error_code ignored;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), ignored);
  struct stat old{};
  const bool existed = ::stat(path.c_str(), &old) == 0;
  if (existed) {
    const auto previous = read_file(path, ccm::kMaxConfigBytes);
    if (!previous) return std::unexpected(previous.error());
    if (*previous == content) return {};
    mode &= old.st_mode;
    const unsigned copy_mode = agent::text_has_passwords(*previous) ? mode & 0770U : mode;
    if (auto kept = replace_file(path + "~", *previous, Durability::on_disk, copy_mode); !kept) return kept;
  }
  if (auto written = replace_file(path, content, Durability::on_disk, mode); !written) return written;
  if (existed && ::chown(path.c_str(), old.st_uid, old.st_gid) != 0) return std::unexpected(errno_text(path));
  return {};
}

FileAttributes attributes_of(const struct stat& info) {
  const passwd* user = ::getpwuid(info.st_uid);
  const group* owners = ::getgrgid(info.st_gid);
  return {info.st_mode & 0777U, user != nullptr ? user->pw_name : "", owners != nullptr ? owners->gr_name : ""};
}

bool set_owner(const std::string& path, const FileAttributes& attributes) {
  const passwd* user = ::getpwnam(attributes.user.c_str());
  const group* owners = ::getgrnam(attributes.group.c_str());
  return ::chown(path.c_str(), user != nullptr ? user->pw_uid : ::geteuid(),
                 owners != nullptr ? owners->gr_gid : ::getegid()) == 0;
}

std::expected<void, std::string> create_file(const std::string& path, const std::string& content,
                                             const FileAttributes& attributes) {
  // The file gets its name last, so that a repeated restore finds it whole or not at all.
  const std::string draft = path + ".restored~";
  ::unlink(draft.c_str());
  if (auto done = install_file(draft, content, attributes.mode & 0777U); !done) return done;
  if (!set_owner(draft, attributes) || ::rename(draft.c_str(), path.c_str()) != 0)
    return std::unexpected(errno_text(path));
  ::syncfs(Fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC)).get());
  return {};
}

// An interrupted run may have left a step running here, so this waits for a while.
std::expected<Fd, std::string> lock_configuration(const Common& common, Duration wait_limit) {
  const std::string path = ::geteuid() == 0 ? "/run/hapair-apply.lock" : common.config + ".lock";
  return lock_file(path, wait_limit, "another hapair apply is running on this node");
}

}  // namespace hapair::cli
