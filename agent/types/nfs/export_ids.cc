#include "agent/types/nfs/export_ids.h"

#include <cstdint>
#include "agent/base/os/text.h"
#include "agent/types/files/stable_hash.h"
#include "agent/types/nfs/nfs_exports.h"

namespace hapair::files {
namespace {

constexpr std::string_view kIdOption = " -fsid=";
constexpr std::uint64_t kLowestId = 1'000'000'000;
constexpr std::size_t kIdDigits = 10;

std::size_t end_of_path(std::string_view line) {
  std::string_view rest = line;
  take_export_path(rest);
  return line.size() - rest.size();
}

}  // namespace

std::string export_id_for(const std::string& seed) {
  constexpr int kHexadecimal = 16;
  const std::string digits = stable_hash(seed + "; hapair's export ID").substr(0, kHexadecimal);
  return std::to_string(kLowestId + parse_number<std::uint64_t>(digits, kHexadecimal).value_or(0) % kLowestId);
}

std::string with_export_id(const std::string& line, const std::string& id) {
  const std::size_t end = end_of_path(line);
  const std::string rest(trimmed(line.substr(end)));
  if (id.empty() || rest.empty() || rest.contains("fsid=")) return line;
  return line.substr(0, end).append(kIdOption) + id + (rest.starts_with('-') ? "," + rest.substr(1) : " " + rest);
}

std::string generated_export_id(std::string_view line) {
  line.remove_prefix(end_of_path(line));
  if (!line.starts_with(kIdOption)) return {};
  line.remove_prefix(kIdOption.size());
  const std::string_view id = line.substr(0, line.find_first_of(", "));
  return id.size() == kIdDigits && id.size() < line.size() && parse_number<std::uint64_t>(id) ? std::string(id) : "";
}

std::string without_generated_id(const std::string& line) {
  if (generated_export_id(line).empty()) return line;
  const std::size_t end = end_of_path(line);
  const std::size_t after = end + kIdOption.size() + kIdDigits;
  return line.substr(0, end) + (line[after] == ',' ? " -" : " ") + line.substr(after + 1);
}

}  // namespace hapair::files
