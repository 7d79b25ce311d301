// The text of a configuration file: comments, trailing commas, quoted numbers and the positions of keys.
#include <nlohmann/json.hpp>

#include "ccm/config/plain_json.h"
#include "ccm/config/positions.h"
#include "tests/fuzz/fuzz.h"

using namespace hapair;
using namespace hapair::ccm;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(fuzz::Input(data, size).text(size));
  (void)quoted_number(text);
  (void)quoted_milliseconds(text);
  const auto plain = plain_json(text);
  if (!plain) {
    FUZZ_CHECK(plain.error().at <= size && position_in(text, plain.error().at).line >= 1);
    return 0;
  }
  FUZZ_CHECK(plain->size() == size);
  if (!nlohmann::json::accept(*plain, true)) return 0;
  const auto lines = static_cast<std::size_t>(std::ranges::count(text, '\n')) + 1;
  FUZZ_CHECK(Positions(*plain).at("pools[0].name").line <= lines);
  return 0;
}
