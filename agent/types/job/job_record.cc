#include "agent/types/job/job_record.h"

#include <fcntl.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <array>
#include <bit>
#include <cstring>
#include <tuple>

#include "ccm/base/crc32c.h"
#include "ccm/base/fd.h"
#include "ccm/base/replace_file.h"

namespace hapair::job {
namespace {

struct RecordLayout {
  std::array<char, 4> magic{'H', 'J', 'O', 'B'};
  std::uint32_t version = 1;
  std::int64_t created_s = 0;
  std::int64_t succeeded_s = 0;
  std::uint8_t unfinished = 0;
  std::uint8_t failed = 0;
  std::uint16_t reserved = 0;
  std::uint32_t crc = 0;  // of the bytes before it
};
static_assert(sizeof(RecordLayout) == 32 && std::endian::native == std::endian::little);
using RecordBytes = std::array<char, sizeof(RecordLayout)>;

// No client can read or change an attribute in this namespace, and it adds no file to the pool.
std::string attribute_of(const std::string& instance) { return "trusted.hapair.job." + instance; }

}  // namespace

std::string encode(const JobRecord& record) {
  RecordLayout layout{.created_s = record.created_s,
                      .succeeded_s = record.succeeded_s,
                      .unfinished = static_cast<std::uint8_t>(record.unfinished),
                      .failed = static_cast<std::uint8_t>(record.failed)};
  layout.crc = crc32c(std::as_bytes(std::span(&layout, 1)).first(offsetof(RecordLayout, crc)));
  const auto bytes = std::bit_cast<RecordBytes>(layout);
  return {bytes.begin(), bytes.end()};
}

std::optional<JobRecord> decode(std::string_view bytes) {
  RecordBytes copy{};
  bytes.copy(copy.data(), copy.size());
  const auto layout = std::bit_cast<RecordLayout>(copy);
  const JobRecord record{layout.created_s, layout.succeeded_s, layout.unfinished != 0, layout.failed != 0};
  return encode(record) == bytes ? std::optional(record) : std::nullopt;
}

std::optional<JobRecord> current_record(const std::string& instance) {
  return decode(read_file(JobFiles(instance).record, sizeof(RecordLayout)).value_or(""));
}

bool adopt_record(const std::string& instance, const std::string& folder, std::int64_t now_s) {
  RecordBytes bytes{};
  std::ignore = ::getxattr(folder.c_str(), attribute_of(instance).c_str(), bytes.data(), bytes.size());
  const JobRecord record = decode({bytes.data(), bytes.size()}).value_or(JobRecord{.created_s = now_s});
  return replace_entry(JobFiles(instance).record, encode(record), Durability::until_reboot).has_value();
}

void store_record(const std::string& instance, const std::string& folder, const JobRecord& record) {
  const std::string bytes = encode(record);
  std::ignore = replace_entry(JobFiles(instance).record, bytes, Durability::until_reboot);
  const Fd opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (::fsetxattr(opened.get(), attribute_of(instance).c_str(), bytes.data(), bytes.size(), 0) == 0)
    ::fsync(opened.get());
}

}  // namespace hapair::job
