// The records of the pools' storage, as they are stored and sent to the partner. docs/formats.md has the layout.
#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>

#include "agent/core/model/storage_identity.h"

namespace hapair::agent {

inline constexpr const char* kStorageRecordFile = "storage";  // in state_dir
inline constexpr std::size_t kMaxStorageRecordBytes = std::size_t{8} << 20U;

std::string encode_storage_records(const StorageRecordSet& records);
std::expected<StorageRecordSet, std::string> decode_storage_records(std::string_view bytes);

}  // namespace hapair::agent
