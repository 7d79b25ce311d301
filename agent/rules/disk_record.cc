#include "agent/rules/disk_record.h"

#include <fmt/core.h>
#include <unistd.h>
#include <algorithm>
#include <map>
#include <utility>
#include "agent/base/os/text.h"
#include "agent/storage/disk_names.h"
#include "agent/types/files/settings.h"
#include "ccm/base/fd.h"
#include "ccm/base/replace_file.h"

namespace hapair::agent {
namespace {

constexpr std::string_view kRecordHeader = "# hapair offered disks 1\n";
constexpr std::size_t kLargestRecordBytes = std::size_t{16} << 20U;

using DiskPlace = std::pair<std::string, std::uint32_t>;  // a target and a number
using DisksByPlace = std::map<DiskPlace, OfferedDisk>;

// Empty if there is no record, or if this user may not read it.
std::expected<DisksByPlace, std::string> read_record(const std::string& path) {
  if (::access(path.c_str(), R_OK) != 0) return {};
  const auto text = read_file(path, kLargestRecordBytes);
  if (!text) return std::unexpected(text.error());
  if (!text->starts_with(kRecordHeader))
    return std::unexpected(path + " is damaged, or needs a newer hapair; copy it from the other node");
  DisksByPlace disks;
  for (const std::string& line : files::entries_of(*text)) {
    const std::vector<std::string> words = files::split_trimmed(line, " \t");
    const auto number = words.size() == 4 ? parse_number<std::uint32_t>(words[1]) : std::nullopt;
    if (!number) return std::unexpected(path + " has the line " + files::shown(line) + "; correct it");
    disks[{words[0], *number}] = {words[0], *number, words[2], words[3]};
  }
  return disks;
}

std::vector<std::pair<ResourceId, OfferedDisk>> disks_in(const PoolList& pools) {
  std::vector<std::pair<ResourceId, OfferedDisk>> disks;
  for (PoolIndex p = 0; p < pools.size(); ++p) {
    for (std::size_t r = 0; r < pools[p].resources.size(); ++r) {
      for (OfferedDisk& disk : type_of(pools[p].resources[r]).offered_disks(pools[p].resources[r]))
        disks.emplace_back(ResourceId{p, r}, std::move(disk));
    }
  }
  return disks;
}

// An identity that was written out may follow its data to another device. Any may follow it to its lasting name.
bool is_same_disk(const OfferedDisk& old, const OfferedDisk& disk) {
  return old.identity == disk.identity &&
         (disk.identity_given || old.device == disk.device || lasting_path(old.device) == disk.device);
}

}  // namespace

std::string disk_record_path(const AgentConfig& config) { return config.state_dir + "/offered-disks"; }

std::expected<void, std::string> record_disks(const AgentConfig& config) {
  const auto disks = disks_in(config.pools);
  if (disks.empty()) return {};
  auto record = read_record(disk_record_path(config));
  if (!record) return std::unexpected(record.error());
  bool changed = false;
  for (const auto& [id, disk] : disks) {
    if (disk.removed || disk.target.find_first_of(" \t\n#") != std::string::npos || disk.target.empty()) continue;
    const auto [old, is_new] = record->try_emplace({disk.target, disk.number}, disk);
    const bool moved = is_same_disk(old->second, disk) && old->second.device != disk.device;
    if (moved) old->second = disk;
    changed |= is_new || moved;
  }
  if (!changed) return {};
  std::string text(kRecordHeader);
  for (const auto& [place, disk] : *record)
    text += fmt::format("{} {} {} {}\n", disk.target, disk.number, disk.identity, disk.device);
  return replace_file(disk_record_path(config), text, Durability::on_disk, 0644);
}

std::vector<std::string> reused_disk_numbers(const AgentConfig& config, const PoolList& earlier) {
  const auto disks = disks_in(config.pools);
  if (disks.empty()) return {};
  auto known = read_record(disk_record_path(config));
  if (!known) return {known.error()};
  for (const auto& [id, disk] : disks_in(earlier)) {
    if (!disk.removed) known->try_emplace({disk.target, disk.number}, disk);
  }
  for (const auto& [id, disk] : disks) {
    if (disk.removed) known->try_emplace({disk.target, disk.number}, disk);
  }
  std::vector<std::string> problems;
  for (const auto& [id, disk] : disks) {
    const auto old = known->find({disk.target, disk.number});
    if (disk.removed || old == known->end() || is_same_disk(old->second, disk)) continue;
    problems.push_back(config.source.remark(
        fmt::format("pools[{}].resources[{}].parameters", id.pool, id.resource),
        fmt::format("number {} of {} was {}, and a client that still has that disk would write to {}; choose an unused "
                    "number or another target. If it has the same data, give it the old identity {}",
                    disk.number, disk.target, old->second.device, disk.device, old->second.identity)));
  }
  return problems;
}

cli::UsedNumbers recorded_disk_numbers(const AgentConfig& config) {
  cli::UsedNumbers highest;
  for (const auto& [place, disk] : read_record(disk_record_path(config)).value_or(DisksByPlace()))
    highest[disk.target] = std::max(highest[disk.target], disk.number);
  return highest;
}

}  // namespace hapair::agent
