// The state file. Byte 0: bit 0 corrects its length and checksum. The rest is the file.
#include <vector>

#include "agent/base/state/state_format.h"
#include "ccm/base/crc32c.h"
#include "tests/fuzz/fuzz.h"

using namespace hapair;
using namespace hapair::agent;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const StateIdentity identity{*PairName::parse("pair"), *NodeName::parse("alpha")};
  fuzz::Input input(data, size);
  const bool corrected = input.byte() % 2 == 1;
  const auto rest = input.rest();
  std::vector<std::byte> file(rest.begin(), rest.end());
  if (corrected && file.size() >= sizeof(StateHeaderLayout)) {
    const auto put = [&file](std::size_t at, std::uint32_t value) { std::memcpy(&file[at], &value, sizeof value); };
    put(offsetof(StateHeaderLayout, bytes), static_cast<std::uint32_t>(file.size()));
    put(offsetof(StateHeaderLayout, crc), 0);
    put(offsetof(StateHeaderLayout, crc), crc32c(file));
  }
  const auto state = decode_state(identity, file);
  if (state) FUZZ_CHECK(decode_state(identity, encode_state(identity, *state)) == *state);
  return 0;
}
