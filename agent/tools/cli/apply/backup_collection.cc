#include "agent/tools/cli/apply/backup_collection.h"

#include <sys/stat.h>
#include <algorithm>
#include <array>
#include <set>
#include "agent/base/os/run_to_end.h"
#include "agent/base/state/storage_format.h"
#include "agent/config/named_files.h"
#include "agent/rules/disk_record.h"
#include "agent/tools/cli/apply/node_files.h"
#include "agent/types/drbd/drbd_config.h"
#include "agent/types/pool_usages.h"
#include "agent/types/setup/type_setup.h"
#include "ccm/base/fd.h"

namespace hapair::cli {
namespace {

constexpr std::size_t kLargestSavedBytes = std::size_t{4} << 20U;

// Empty for a file that an administrator has put there, or may have edited.
std::string package_of(const std::string& path) {
  constexpr std::array kFolders{"/bin/", "/lib/", "/sbin/", "/usr/"};
  if (std::ranges::none_of(kFolders, [&path](const char* folder) { return path.starts_with(folder); })) return {};
  // dpkg knows a file below /usr by only one of its two names.
  const std::string other = path.starts_with("/usr/") ? path.substr(std::string_view("/usr").size()) : "/usr" + path;
  const std::string owners = agent::run_tool({"dpkg-query", "--search", path, other}, std::chrono::seconds(30)).out;
  for (const std::string& line : parts_of(owners, '\n')) {
    if (!line.starts_with("diversion")) return line.substr(0, line.find(':'));
  }
  return {};
}

void add_needs_of(const ResourceConfig& resource, CollectedFiles& files) {
  if (resource.kind == agent::ResourceKind::systemd) files.left_out[resource.unit] = "it is a systemd unit";
  if (resource.kind == agent::ResourceKind::ocf && !resource.is_standard())
    files.left_out[resource.program] = "it is a resource agent";
  for (const TypeSetup* setup : type_setups()) {
    const auto implied = setup->implied_files(resource);
    if (implied) {
      files.implied.insert(files.implied.end(), implied->begin(), implied->end());
    } else {
      files.unknown.push_back(implied.error());
    }
  }
}

// A pool that a partner with 0.5.0 serves has no record yet.
void note_missing_records(const agent::AgentConfig& config, const std::string& path, CollectedFiles& files) {
  const auto records = agent::decode_storage_records(files.contents.contains(path) ? files.contents.at(path) : "");
  for (const PoolConfig& pool : config.pools) {
    const bool recorded = records && records->contains(pool.name) && !records->at(pool.name).storage.empty();
    if (recorded || agent::drbd_of(pool) || std::ranges::none_of(agent::usages_in({pool}), &agent::Usage::checkable))
      continue;
    files.left_out["the record of the storage of " + pool.name.text()] =
        "there is none yet, so a restore would take any disk; repeat the backup once this release has served the pool";
  }
}

}  // namespace

void collect_file(const std::string& path, bool needed, CollectedFiles& files) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) {
    if (needed) files.left_out[path] = "it is not a file on that node";
    return;
  }
  if (const std::string package = package_of(path); !package.empty()) {
    files.left_out[path] = "it belongs to the package " + package;
  } else if (auto content = read_file(path, kLargestSavedBytes)) {
    files.contents[path] = std::move(*content);
    files.attributes[path] = attributes_of(info);
    for (std::size_t end = path.find('/', 1); end != std::string::npos; end = path.find('/', end + 1)) {
      const std::string folder = path.substr(0, end + 1);
      if (::stat(folder.c_str(), &info) == 0) files.attributes[folder] = attributes_of(info);
    }
  } else {
    files.left_out[path] = content.error();
  }
}

std::expected<CollectedFiles, std::string> collect_files(const agent::AgentConfig& config,
                                                         const std::string& config_file,
                                                         const std::vector<std::string>& more) {
  if (const auto key = read_file(config.pair.key_file, kLargestSavedBytes); !key) return std::unexpected(key.error());
  CollectedFiles files;
  for (const PoolConfig& pool : config.pools) {
    for (const ResourceConfig& resource : pool.resources) add_needs_of(resource, files);
  }
  std::set<std::string> needed = agent::trusted_files(config);
  needed.insert(config.pair.key_file);
  needed.insert(files.implied.begin(), files.implied.end());
  needed.insert(more.begin(), more.end());
  std::set<std::string> paths = agent::named_paths(config);
  paths.insert(needed.begin(), needed.end());
  paths.insert(agent::disk_record_path(config));
  const std::string records = config.state_dir + "/" + agent::kStorageRecordFile;
  paths.insert(records);
  for (const std::string& path : paths) collect_file(path, needed.contains(path), files);
  if (struct stat info{}; ::stat(config_file.c_str(), &info) == 0)
    files.attributes[kConfigurationAttributes] = attributes_of(info);
  note_missing_records(config, records, files);
  return files;
}

}  // namespace hapair::cli
