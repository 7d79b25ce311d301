#include "agent/health/file_watch.h"

#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "agent/config/reload_rules.h"
#include "ccm/config/early_boot_note.h"

namespace hapair::agent {
namespace {

std::string signature_of(const std::string& file) {
  struct stat st{};
  if (::stat(file.c_str(), &st) != 0) return "missing;";
  return fmt::format("{} {} {} {};", st.st_ino, st.st_size, st.st_ctim.tv_sec, st.st_ctim.tv_nsec);
}

bool is_missing(const std::string& device) {
  return device.starts_with("/dev/") && ::access(device.c_str(), F_OK) != 0;
}

bool misses_disk(const PoolConfig& pool) {
  return std::ranges::any_of(pool.resources, [&pool](const ResourceConfig& resource) {
    if (resource.kind == ResourceKind::reservation)
      return std::ranges::count_if(resource.devices, is_missing) > resource.max_missing_disks;
    const bool first = std::ranges::all_of(resource.after, [&pool](std::size_t before) {
      return pool.resources[before].kind == ResourceKind::reservation;
    });
    const bool on_disk = resource.type == "ocf:heartbeat:Filesystem" || resource.type == "ocf:hapair:block-device";
    return first && on_disk && is_missing(resource.parameter("device"));
  });
}

}  // namespace

void FileWatch::look(const AgentConfig& active) {
  const std::string signature = signature_of(active.source.file()) + signature_of(active.pair.key_file);
  if (signature == signature_ && compared_with_ == active.document) return;
  signature_ = signature;
  compared_with_ = active.document;
  const auto written = load_agent_config(active.source.file(), active.places);
  const auto keys = ccm::load_keys(active.pair.key_file);
  problem_ = !written ? written.error().lines().front()
             : !keys  ? keys.error()
             : ccm::fingerprint_of(keys->storage) != key_fingerprint_
                 ? active.pair.key_file + " differs from the key in use"
                 : "";
  faults_ = problem_.empty() ? 0 : NodeFaults::kFileInvalid;
  if (keys && keys->other) faults_ |= NodeFaults::kKeyRotation;
  if (!written) return;
  const ConfigChange change = change_between(active, *written);
  if (!change.at_once.empty() || !change.by_restart.empty()) faults_ |= NodeFaults::kFileNotLoaded;
}

std::uint16_t pools_missing_disks(const AgentConfig& config) {
  unsigned pools = 0;
  for (std::size_t i = 0; i < config.pools.size(); ++i) pools |= misses_disk(config.pools[i]) ? 1U << i : 0;
  return static_cast<std::uint16_t>(pools);
}

}  // namespace hapair::agent
