#include "agent/storage/mount_table.h"

#include <charconv>
#include <cstdint>
#include <fstream>
#include <sstream>

namespace hapair::agent {
namespace {

// The kernel writes white space and backslashes as three octal digits.
std::string unescaped_field(std::string_view field) {
  constexpr int kOctal = 8;
  std::string text;
  while (!field.empty()) {
    std::uint8_t byte = 0;
    const bool escape = field.size() >= 4 && field.front() == '\\' &&
                        std::from_chars(field.data() + 1, field.data() + 4, byte, kOctal).ptr == field.data() + 4;
    text += escape ? static_cast<char>(byte) : field.front();
    field.remove_prefix(escape ? 4 : 1);
  }
  return text;
}

}  // namespace

std::optional<BlockDevice> MountEntry::device() const {
  if (!number.starts_with("0:")) return BlockDevice::with_number(BlockDevice::number_in(number));
  return type == "btrfs" && source.starts_with("/dev/") ? BlockDevice::at(source) : std::nullopt;
}

// See proc(5) for the fields.
std::vector<MountEntry> read_mount_table(const std::string& process) {
  std::vector<MountEntry> mounts;
  std::ifstream table("/proc/" + process + "/mountinfo");
  for (std::string line; std::getline(table, line);) {
    std::istringstream fields(line);
    std::string skipped;
    MountEntry mount;
    fields >> skipped >> skipped >> mount.number >> skipped >> mount.point;
    while (fields >> skipped && skipped != "-") continue;
    fields >> mount.type >> mount.source;
    mount.point = unescaped_field(mount.point);
    mount.source = unescaped_field(mount.source);
    mounts.push_back(std::move(mount));
  }
  return mounts;
}

}  // namespace hapair::agent
