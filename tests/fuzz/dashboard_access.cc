// The headers and the body of a request to the dashboard. Byte 0 is the length of the Host header.
#include "agent/tools/dashboard/access.h"
#include "tests/fuzz/fuzz.h"

using namespace hapair;
using namespace hapair::dashboard;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::Input input(data, size);
  const std::string_view host = input.text(input.byte());
  const std::string_view rest = input.text(size);
  if (is_own_host(host, {"node.example"})) FUZZ_CHECK(!host.empty());
  if (is_own_origin(rest, host, true)) FUZZ_CHECK(rest.size() == host.size() + std::strlen("https://"));
  if (const auto login = credentials_of(rest)) FUZZ_CHECK(!login->first.contains(':'));
  const PoolsAsked asked = pools_asked(std::string(rest));
  FUZZ_CHECK(asked.problem.empty() != asked.pools.empty());
  return 0;
}
