#include "agent/tools/cli/apply/backup_file.h"

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <nlohmann/json.hpp>
#include <span>
#include "ccm/base/crc32c.h"

namespace hapair::cli {
namespace {

struct BackupHeader {
  std::array<char, 8> magic{'H', 'A', 'P', 'B', 'A', 'C', 'K', 'P'};
  std::uint32_t version = 1;
  std::uint32_t content_bytes = 0;
  std::uint32_t checksum = 0;
};
static_assert(sizeof(BackupHeader) == 20 && std::endian::native == std::endian::little);

}  // namespace

std::string encode_backup(const Backup& backup) {
  std::string content;
  nlohmann::json members{{"configuration", backup.configuration}, {"nodes", backup.nodes}};
  if (!backup.attributes.empty()) members["attributes"] = backup.attributes;
  if (!backup.left_out.empty()) members["left_out"] = backup.left_out;
  nlohmann::json::to_cbor(members, content);
  const auto header = std::bit_cast<std::array<char, sizeof(BackupHeader)>>(
      BackupHeader{.content_bytes = static_cast<std::uint32_t>(content.size()),
                   .checksum = crc32c(std::as_bytes(std::span(content)))});
  return std::string(header.begin(), header.end()) + content;
}

std::expected<Backup, std::string> decode_backup(std::string_view bytes) try {
  std::array<char, sizeof(BackupHeader)> start{};
  bytes.remove_prefix(bytes.copy(start.data(), start.size()));
  const auto header = std::bit_cast<BackupHeader>(start);
  if (header.magic != BackupHeader{}.magic) return std::unexpected("it is not a backup of hapair");
  if (header.version > BackupHeader{}.version)
    return std::unexpected("its version " + std::to_string(header.version) + " needs a newer hapair");
  if (header.version == 0 || header.content_bytes != bytes.size() ||
      header.checksum != crc32c(std::as_bytes(std::span(bytes))))
    return std::unexpected("it is damaged");
  const nlohmann::json content = nlohmann::json::from_cbor(bytes);
  Backup backup{content.at("configuration").get<std::string>()};
  content.at("nodes").get_to(backup.nodes);
  if (content.contains("attributes")) content["attributes"].get_to(backup.attributes);
  if (content.contains("left_out")) content["left_out"].get_to(backup.left_out);
  if (backup.nodes.size() != 2) return std::unexpected("it does not have two nodes");
  return backup;
} catch (const nlohmann::json::exception&) {
  return std::unexpected("its content is not understood");
}

}  // namespace hapair::cli
