// A disk's answers to PERSISTENT RESERVE IN, and its sense data.
#include "agent/types/reservation/persistent_reserve.h"
#include "tests/fuzz/fuzz.h"

using namespace hapair;
using namespace hapair::agent;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::span answer(data, size);
  if (const auto keys = parse_keys(answer)) FUZZ_CHECK(8 + 8 * keys->size() <= size);
  if (const auto held = parse_reservation(answer)) FUZZ_CHECK(size >= (*held ? 22U : 8U));
  if (const auto can = parse_capabilities(answer); !can) FUZZ_CHECK(!can.error().empty());
  if (const auto sense = parse_sense(answer)) FUZZ_CHECK(sense->key < 16 && !meaning_of(*sense).empty());
  return 0;
}
