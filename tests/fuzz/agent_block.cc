// What the partner's hapaird publishes about its pools.
#include "agent/core/model/partner_view.h"
#include "tests/fuzz/fuzz.h"

using namespace hapair;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const std::vector pools{*PoolName::parse("pool-a"), *PoolName::parse("pool-b")};
  ccm::AgentBlockLayout block{};
  ccm::AgentExtensionLayout extension{};
  fuzz::Input input(data, size);
  input.fill(block);
  input.fill(extension);
  extension.words[0] |= 1;  // without a version, nothing is parsed
  const auto view = agent::read_block(block, pools, extension);
  if (view) FUZZ_CHECK(view->pools.size() == pools.size());
  return 0;
}
