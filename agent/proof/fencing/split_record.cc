#include "agent/proof/fencing/split_record.h"

#include <unistd.h>

#include <array>
#include <bit>
#include <cstddef>
#include <fstream>
#include <span>

#include "ccm/base/crc32c.h"
#include "ccm/base/replace_file.h"

namespace hapair::agent {
namespace {

struct SplitLayout {
  std::uint16_t version = 1;
  std::uint16_t own_link_down = 0;
  std::uint32_t checksum = 0;  // CRC32C of the record, with this field at zero
  BootId boot{};
  std::int64_t began_ns = 0;
  std::int64_t own_wait_ms = 0;
  std::int64_t own_acting_ms = 0;
  std::int64_t partner_wait_ms = 0;
  std::int64_t partner_acting_ms = 0;
};
using SplitBytes = std::array<char, 64>;
static_assert(std::endian::native == std::endian::little);

std::uint32_t checksum_of(SplitLayout layout) {
  layout.checksum = 0;
  return crc32c(std::as_bytes(std::span(&layout, 1)));
}

}  // namespace

std::expected<std::optional<SplitTerms>, std::string> SplitRecord::load() const {
  using std::chrono::milliseconds;
  if (::access(path_.c_str(), F_OK) != 0) return std::nullopt;
  SplitBytes bytes{};
  const bool whole = std::ifstream(path_, std::ios::binary).read(bytes.data(), bytes.size()).good();
  const auto layout = std::bit_cast<SplitLayout>(bytes);
  if (!whole || layout.version != SplitLayout{}.version || layout.checksum != checksum_of(layout))
    return std::unexpected(path_ + " is damaged, or from a later version");
  if (layout.boot != boot_) return std::nullopt;
  return SplitTerms{.began = instant_of_ns(layout.began_ns),
                    .own = {milliseconds(layout.own_wait_ms), milliseconds(layout.own_acting_ms)},
                    .partner = {milliseconds(layout.partner_wait_ms), milliseconds(layout.partner_acting_ms)},
                    .own_link_down = layout.own_link_down != 0};
}

std::expected<void, std::string> SplitRecord::save(const std::optional<SplitTerms>& terms) const {
  if (!terms) {
    ::unlink(path_.c_str());
    return {};
  }
  SplitLayout layout{.own_link_down = static_cast<std::uint16_t>(terms->own_link_down),
                     .boot = boot_,
                     .began_ns = ns_of(terms->began),
                     .own_wait_ms = terms->own.wait.count(),
                     .own_acting_ms = terms->own.acting.count(),
                     .partner_wait_ms = terms->partner.wait.count(),
                     .partner_acting_ms = terms->partner.acting.count()};
  layout.checksum = checksum_of(layout);
  const auto bytes = std::bit_cast<SplitBytes>(layout);
  auto saved = replace_file(path_, std::string_view(bytes.data(), bytes.size()), Durability::until_reboot);
  if (!saved) ::unlink(path_.c_str());
  return saved;
}

}  // namespace hapair::agent
