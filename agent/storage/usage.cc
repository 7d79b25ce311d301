#include "agent/storage/usage.h"

#include <algorithm>
#include <array>
#include <utility>

namespace hapair::agent {
namespace {

constexpr auto kUsageKinds =
    std::to_array<std::string_view>({"device", "reserved", "mount", "volumes", "group", "zfs-pool", "md", "directory",
                                     "address", "netns", "replica", "name", "node-name"});

}  // namespace

std::string Usage::text() const { return std::string(kUsageKinds.at(std::to_underlying(kind))) + ":" + name; }

std::optional<Usage> Usage::parse(std::string_view text) {
  const std::size_t colon = text.find(':');
  const auto* const kind = std::ranges::find(kUsageKinds, text.substr(0, colon));
  if (colon == std::string_view::npos || kind == kUsageKinds.end()) return std::nullopt;
  return Usage{static_cast<Kind>(kind - kUsageKinds.begin()), std::string(text.substr(colon + 1))};
}

std::string Usage::storage_item() const {
  if (kind == Kind::device && name.starts_with("/dev/")) return "device:" + name;
  if (kind == Kind::volume_group || (kind == Kind::active_volumes && !name.contains('/'))) return "lvm:" + name;
  if (kind == Kind::zfs_pool) return "zfs:" + name;
  return kind == Kind::md_array ? "md:" + name + " " + settings_file : "";
}

}  // namespace hapair::agent
