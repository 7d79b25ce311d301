// The file that `hapair backup` writes. Pure.
//
//   8 bytes  "HAPBACKP"
//   4 bytes  the version, 1
//   4 bytes  the length of the content
//   4 bytes  its CRC-32C
//   the content, a CBOR map with the members of Backup
#pragma once

#include <cstddef>
#include <expected>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

namespace hapair::cli {

inline constexpr std::size_t kMaxBackupBytes = std::size_t{16} << 20U;

struct FileAttributes {
  unsigned mode = 0600;
  std::string user;
  std::string group;
  bool operator==(const FileAttributes&) const = default;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(FileAttributes, mode, user, group)

// The attributes of the configuration file have this name in place of a path. Backups before 0.6.0 lack them.
inline constexpr const char* kConfigurationAttributes = "configuration";

struct Backup {
  using Files = std::map<std::string, std::string>;  // the contents by path

  std::string configuration;             // describes both nodes
  std::map<std::string, Files> nodes{};  // by node: its key, and the other files that the configuration names
  // These two are by node and path. They are missing if they are empty, and 0.4.0 neither writes nor reads them.
  std::map<std::string, std::map<std::string, FileAttributes>> attributes{};
  std::map<std::string, std::map<std::string, std::string>> left_out{};  // why

  bool operator==(const Backup&) const = default;
};

std::string encode_backup(const Backup& backup);
std::expected<Backup, std::string> decode_backup(std::string_view bytes);

}  // namespace hapair::cli
