#include "agent/base/state/storage_format.h"

#include <fmt/core.h>

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>

#include "ccm/base/crc32c.h"
#include "ccm/wire/status_page.h"

namespace hapair::agent {
namespace {

struct StorageFileHeader {
  std::array<char, 8> magic{'H', 'A', 'P', 'S', 'T', 'O', 'R', 'E'};
  std::uint32_t version = 1;
  std::uint32_t pools = 0;
};
struct StoragePoolRow {
  static constexpr std::uint32_t kUntried = 1;
  static constexpr std::uint32_t kLost = 2;
  std::array<char, PoolName::kMaxBytes + 1> name{};
  std::uint64_t revision = 0;
  std::uint32_t flags = 0;
  std::uint32_t names = 0;
};
struct StorageNameRow {
  std::uint64_t key = 0;
  std::uint64_t generation = 0;
  std::array<char, kMaxIdentityBytes + 1> layer{};
  std::uint32_t mounted = 0;
  std::uint32_t parts = 0;
};
struct StoragePartRow {
  std::array<char, kMaxDiskIdentityBytes + 1> disk{};
  std::array<char, kMaxIdentityBytes + 1> content{};
};
static_assert(sizeof(StorageFileHeader) == 16 && sizeof(StoragePoolRow) == 48 && sizeof(StorageNameRow) == 88 &&
              sizeof(StoragePartRow) == 192 && std::endian::native == std::endian::little);

template <class Row>
void append_row(std::string& bytes, const Row& row) {
  const auto raw = std::bit_cast<std::array<char, sizeof row>>(row);
  bytes.append(raw.data(), raw.size());
}

template <class Row>
std::optional<Row> take_row(std::string_view& bytes) {
  if (bytes.size() < sizeof(Row)) return std::nullopt;
  Row row;
  bytes.copy(reinterpret_cast<char*>(&row), sizeof row);
  bytes.remove_prefix(sizeof row);
  return row;
}

void append_identity(std::string& bytes, StorageKey key, const StorageIdentity& identity) {
  StorageNameRow row{.key = key,
                     .generation = identity.generation,
                     .mounted = identity.mounted ? 1U : 0U,
                     .parts = static_cast<std::uint32_t>(identity.parts.size())};
  ccm::put_name(row.layer, identity.layer);
  append_row(bytes, row);
  for (const StoragePart& part : identity.parts) {
    StoragePartRow part_row;
    ccm::put_name(part_row.disk, part.disk);
    ccm::put_name(part_row.content, part.content);
    append_row(bytes, part_row);
  }
}

bool take_identity(std::string_view& bytes, StorageMap& storage) {
  const auto row = take_row<StorageNameRow>(bytes);
  if (!row || row->parts == 0 || row->parts > kMaxStorageParts) return false;
  StorageIdentity& identity = storage[row->key];
  identity = {std::string(ccm::name_in(row->layer)), row->generation, {}, row->mounted != 0};
  for (std::uint32_t i = 0; i < row->parts; ++i) {
    const auto part = take_row<StoragePartRow>(bytes);
    if (!part) return false;
    identity.parts.push_back({std::string(ccm::name_in(part->disk)), std::string(ccm::name_in(part->content))});
  }
  return true;
}

bool take_record(std::string_view& bytes, StorageRecordSet& records) {
  const auto row = take_row<StoragePoolRow>(bytes);
  const auto pool = row ? PoolName::parse(ccm::name_in(row->name)) : std::nullopt;
  if (!row || !pool) return false;
  StorageRecord& record = records[*pool];
  record = {row->revision, (row->flags & StoragePoolRow::kUntried) != 0, (row->flags & StoragePoolRow::kLost) != 0};
  for (std::uint32_t i = 0; i < row->names; ++i) {
    if (!take_identity(bytes, record.storage)) return false;
  }
  return true;
}

}  // namespace

std::string encode_storage_records(const StorageRecordSet& records) {
  std::string bytes;
  append_row(bytes, StorageFileHeader{.pools = static_cast<std::uint32_t>(records.size())});
  for (const auto& [pool, record] : records) {
    StoragePoolRow row{
        .revision = record.revision,
        .flags = (record.untried ? StoragePoolRow::kUntried : 0) | (record.lost ? StoragePoolRow::kLost : 0),
        .names = static_cast<std::uint32_t>(record.storage.size())};
    ccm::put_name(row.name, pool.view());
    append_row(bytes, row);
    for (const auto& [key, identity] : record.storage) append_identity(bytes, key, identity);
  }
  append_row(bytes, crc32c(std::as_bytes(std::span(bytes))));
  return bytes;
}

// Encoding the result again checks the magic, the padding, the order and the checksum.
std::expected<StorageRecordSet, std::string> decode_storage_records(std::string_view bytes) {
  std::string_view rest = bytes;
  const auto header = take_row<StorageFileHeader>(rest);
  if (!header) return std::unexpected("it is truncated");
  if (header->magic == StorageFileHeader().magic && header->version != StorageFileHeader().version)
    return std::unexpected(fmt::format("version {} is unknown", header->version));
  StorageRecordSet records;
  for (std::uint32_t i = 0; i < header->pools; ++i) {
    if (!take_record(rest, records)) return std::unexpected("it is damaged");
  }
  if (encode_storage_records(records) != bytes) return std::unexpected("it is damaged");
  return records;
}

}  // namespace hapair::agent
