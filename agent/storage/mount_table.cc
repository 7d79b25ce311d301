#include "agent/storage/mount_table.h"

#include <cstdint>
#include <fstream>
#include <sstream>
#include "agent/base/os/text.h"

namespace hapair::agent {
namespace {

// The kernel leaves these in a name, where they would separate fields.
std::string with_escaped_controls(std::string line) {
  for (std::size_t at = 0; (at = line.find_first_of("\v\f\r", at)) != std::string::npos;)
    line.replace(at, 1, line[at] == '\v' ? "\\013" : line[at] == '\f' ? "\\014" : "\\015");
  return line;
}

}  // namespace

std::string unescaped_field(std::string_view field) {
  constexpr int kOctal = 8;
  std::string text;
  while (!field.empty()) {
    const auto escape = field.size() >= 4 && field.front() == '\\'
                            ? parse_number<std::uint8_t>(field.substr(1, 3), kOctal)
                            : std::nullopt;
    text += escape ? static_cast<char>(*escape) : field.front();
    field.remove_prefix(escape ? 4 : 1);
  }
  return text;
}

std::optional<BlockDevice> MountEntry::device() const {
  if (!number.starts_with("0:")) return BlockDevice::with_number(BlockDevice::number_in(number));
  return type == "btrfs" && source.starts_with("/dev/") ? BlockDevice::at(source) : std::nullopt;
}

// See proc(5) for the fields.
std::vector<MountEntry> read_mount_table(const std::string& process, const std::string& proc) {
  std::vector<MountEntry> mounts;
  std::ifstream table(proc + "/" + process + "/mountinfo");
  for (std::string line; std::getline(table, line);) {
    std::istringstream fields(with_escaped_controls(line));
    std::string skipped;
    MountEntry mount;
    fields >> mount.id >> mount.parent_id >> mount.number >> skipped >> mount.point >> mount.options;
    while (fields >> skipped && skipped != "-") {
      if (skipped.starts_with("shared:")) mount.peer_group = skipped;
    }
    fields >> mount.type >> mount.source >> mount.super_options;
    mount.point = unescaped_field(mount.point);
    mount.source = unescaped_field(mount.source);
    mount.super_options = unescaped_field(mount.super_options);
    mounts.push_back(std::move(mount));
  }
  return mounts;
}

}  // namespace hapair::agent
