#include "agent/types/setup/growth.h"

#include <fmt/core.h>
#include <iterator>
#include <sstream>
#include "agent/base/os/run_to_end.h"
#include "agent/base/os/text.h"
#include "agent/storage/block_device.h"
#include "ccm/base/join.h"

namespace hapair::cli {

void Growth::record(const std::string& what, std::uint64_t old_bytes, std::uint64_t new_bytes) {
  if (new_bytes > old_bytes)
    grown.push_back(fmt::format("{} has grown from {} to {}.", what, bytes_text(old_bytes), bytes_text(new_bytes)));
}

std::expected<std::vector<std::string>, std::string> words_from(const std::vector<std::string>& command) {
  const agent::ProcessResult ran = agent::run_tool(command, std::chrono::minutes(20));
  if (!ran.succeeded()) return std::unexpected(joined(command, " ") + ": " + agent::objection_of(ran, command.front()));
  std::istringstream words(ran.out);
  return std::vector<std::string>(std::istream_iterator<std::string>(words), {});
}

std::expected<std::uint64_t, std::string> number_from(const std::vector<std::string>& command) {
  const auto words = words_from(command);
  if (!words) return std::unexpected(words.error());
  if (const auto number = parse_number<std::uint64_t>(joined(*words, " "))) return *number;
  return std::unexpected(joined(command, " ") + " has not printed a number");
}

std::uint64_t device_bytes(const std::string& path) {
  constexpr std::uint64_t kBytesInSector = 512;
  const auto device = agent::BlockDevice::at(path);
  return device ? kBytesInSector * parse_number<std::uint64_t>(device->attribute("size")).value_or(0) : 0;
}

}  // namespace hapair::cli
