// Reads the labels of a ZFS disk without ZFS's programs, which would need one process for each disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

namespace hapair::agent {

struct ZfsLabelHead {
  std::string pool{};
  std::uint64_t pool_guid = 0;
  std::uint64_t disk_guid = 0;
  std::uint64_t txg = 0;  // of the last change of the pool's configuration that this disk has seen
  bool operator==(const ZfsLabelHead&) const = default;
};

// `bytes` is the start of a label's list of names and values. Empty unless the disk is a member of a pool that exists.
std::optional<ZfsLabelHead> decode_zfs_label(std::span<const std::byte> bytes);
// From the first copy that can be read. The copies at the end of a partitioned disk belong to its last partition.
std::optional<ZfsLabelHead> read_zfs_label(const std::string& path, bool partitioned);

}  // namespace hapair::agent
