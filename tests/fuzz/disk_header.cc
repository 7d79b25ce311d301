// The first block of a mailbox disk. Byte 0: bit 0 corrects its checksum. The rest is the header.
#include "ccm/base/crc32c.h"
#include "ccm/wire/mailbox_disk.h"
#include "tests/fuzz/fuzz.h"

using namespace hapair;
using namespace hapair::ccm;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const DiskPair pair{*PairName::parse("pair"), *NodeName::parse("alpha"), *NodeName::parse("beta")};
  fuzz::Input input(data, size);
  const bool corrected = input.byte() % 2 == 1;
  DiskHeaderLayout header{};
  input.fill(header);
  if (corrected) header.crc = crc32c(std::as_bytes(std::span(&header, 1)).first(offsetof(DiskHeaderLayout, crc)));
  std::array<std::byte, kDiskBlockBytes> block{};
  std::memcpy(block.data(), &header, sizeof header);
  const auto id = check_disk_header(block, pair);
  if (!id) return 0;
  FUZZ_CHECK(*id == header.id && name_in(header.pair) == "pair");
  FUZZ_CHECK(check_disk_header(encode_disk_header(pair, *id), pair) == *id);
  return 0;
}
