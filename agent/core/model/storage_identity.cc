#include "agent/core/model/storage_identity.h"

#include "ccm/base/field_hash.h"

namespace hapair::agent {
namespace {

std::uint32_t folded(const FieldHash& hash) { return static_cast<std::uint32_t>(hash.value() ^ hash.value() >> 32U); }

void add_parts(const StorageIdentity& identity, FieldHash& hash) {
  for (const StoragePart& part : identity.parts) {
    hash.add(part.disk);
    hash.add(part.content);
  }
}

}  // namespace

StorageKey storage_key(std::string_view name) {
  FieldHash hash;
  hash.add(name);
  return hash.value();
}

std::uint64_t filter_bits(const StorageIdentity& identity) {
  constexpr unsigned kBitsPerEntry = 4;
  constexpr unsigned kPositionBits = 6;
  std::string_view mark = identity.layer;
  if (mark.empty() && !identity.parts.empty())
    mark = identity.parts.front().disk.empty() ? identity.parts.front().content : identity.parts.front().disk;
  if (mark.empty()) return 0;
  FieldHash hash;
  hash.add(mark);
  std::uint64_t bits = 0;
  for (unsigned i = 0; i < kBitsPerEntry; ++i) bits |= std::uint64_t{1} << (folded(hash) >> (i * kPositionBits) & 63U);
  return bits;
}

StorageSummary summary_of(const StorageRecord& record) {
  if (record.revision == 0) return {};
  FieldHash whole;
  FieldHash lasting;
  std::uint64_t filter = 0;
  for (const auto& [key, identity] : record.storage) {
    for (FieldHash* hash : {&whole, &lasting}) {
      hash->add_number(key);
      hash->add(identity.layer);
    }
    whole.add_number(identity.generation);
    add_parts(identity, whole);
    if (identity.layer.empty()) add_parts(identity, lasting);
    filter |= filter_bits(identity);
  }
  return {record.revision, folded(whole), record.storage.empty() ? 0 : folded(lasting), filter};
}

}  // namespace hapair::agent
