#include "ccm/wire/memory_label.h"

#include <cstddef>
#include <span>

#include "ccm/base/crc32c.h"

namespace hapair::ccm {

MemoryLabel with_checksum(MemoryLabel label) {
  label.crc = crc32c(std::as_bytes(std::span(&label, 1)).first(offsetof(MemoryLabel, crc)));
  return label;
}

std::expected<void, std::string> check_label(const MemoryLabel& label) {
  if (label.magic != MemoryLabel().magic) return std::unexpected("is not a port's file");
  if (label.crc != with_checksum(label).crc) return std::unexpected("has a damaged label");
  if (label.version != MemoryLabel().version) return std::unexpected("was written by a later version of hapair");
  return {};
}

}  // namespace hapair::ccm
