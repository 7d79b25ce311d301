// The control socket's framing. Byte 0 is the size of the pieces in which the rest arrives.
#include <string>
#include <vector>

#include "proto/framing.h"
#include "tests/fuzz/fuzz.h"

using namespace hapair;

namespace {

constexpr std::size_t kLongest = 300;

std::vector<std::string> messages_of(std::string_view stream, std::size_t piece) {
  control::FrameReader reader(kLongest);
  std::vector<std::string> messages;
  for (std::size_t at = 0; at < stream.size(); at += piece) {
    reader.add(stream.substr(at, piece));
    auto next = reader.next();
    for (; next && *next; next = reader.next()) {
      FUZZ_CHECK((*next)->size() <= kLongest);
      messages.push_back(**next);
    }
    if (!next) break;
  }
  return messages;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::Input input(data, size);
  const std::size_t piece = input.byte() + 1U;
  const std::string_view stream = input.text(size);
  FUZZ_CHECK(messages_of(stream, piece) == messages_of(stream, stream.size()));
  return 0;
}
