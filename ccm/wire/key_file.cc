#include "ccm/wire/key_file.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <span>

#include "ccm/base/crc32c.h"

namespace hapair::ccm {
namespace {

constexpr std::string_view kKeyFileMagic{"HAPKEYS\0", 8};
constexpr std::size_t kMinSecretBytes = 32;
constexpr std::size_t kMaxSecretBytes = 4096;

struct KeyFileLayout {
  std::array<char, 8> magic;
  std::uint16_t version;
  std::uint8_t stage;
  std::array<std::uint8_t, 5> zero;
  std::array<std::uint8_t, kKeyBytes> storage;
  std::array<std::uint8_t, kKeyBytes> current;
  std::array<std::uint8_t, kKeyBytes> other;
  std::uint32_t crc;
};
static_assert(sizeof(KeyFileLayout) == 116);

std::uint32_t crc_of(const KeyFileLayout& layout) {
  return crc32c(std::as_bytes(std::span(&layout, 1)).first(offsetof(KeyFileLayout, crc)));
}

std::expected<PairKeys, std::string> parse_secret(std::string_view secret) {
  const std::string found = "found " + std::to_string(secret.size()) + " bytes; allowed: ";
  if (secret.size() < kMinSecretBytes) return std::unexpected(found + "at least 32 (head -c 32 /dev/urandom)");
  if (secret.size() > kMaxSecretBytes) return std::unexpected(found + "at most 4096");
  const Key key = Key::from_secret(std::as_bytes(std::span(secret)));
  return PairKeys{.storage = key, .current = key, .other = {}};
}

}  // namespace

std::string_view text_of(RotationStage stage) {
  switch (stage) {
    case RotationStage::none:
      return "none";
    case RotationStage::accepting:
      return "accepting";
    case RotationStage::switched:
      return "switched";
  }
  return "unknown";
}

std::string encode_key_file(const PairKeys& keys) {
  KeyFileLayout layout{};
  std::ranges::copy(kKeyFileMagic, layout.magic.begin());
  layout.version = kKeyFileVersion;
  layout.stage = static_cast<std::uint8_t>(keys.stage);
  std::ranges::copy(keys.storage.bytes(), layout.storage.begin());
  std::ranges::copy(keys.current.bytes(), layout.current.begin());
  if (keys.other) std::ranges::copy(keys.other->bytes(), layout.other.begin());
  layout.crc = crc_of(layout);
  std::string content(kKeyFileBytes, '\0');
  std::memcpy(content.data(), &layout, sizeof layout);
  return content;
}

std::expected<PairKeys, std::string> parse_key_file(std::string_view content) {
  if (!content.starts_with(kKeyFileMagic)) return parse_secret(content);
  KeyFileLayout layout{};
  std::memcpy(&layout, content.data(), std::min(content.size(), sizeof layout));
  if (layout.version > kKeyFileVersion) {
    return std::unexpected("found version " + std::to_string(layout.version) +
                           ", which a newer hapair wrote; allowed: version 1. Upgrade this node");
  }
  if (content.size() != kKeyFileBytes || layout.crc != crc_of(layout) ||
      layout.stage > static_cast<std::uint8_t>(RotationStage::switched)) {
    return std::unexpected("found a damaged or truncated key file; copy the partner's");
  }
  const auto stage = static_cast<RotationStage>(layout.stage);
  return PairKeys{.storage = Key::from_bytes(layout.storage),
                  .current = Key::from_bytes(layout.current),
                  .other = stage == RotationStage::none ? std::nullopt : std::optional(Key::from_bytes(layout.other)),
                  .stage = stage};
}

}  // namespace hapair::ccm
