#include "ccm/wire/key_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

namespace hapair::ccm {
namespace {

using testing::HasSubstr;

Key filled(std::uint8_t byte) {
  std::array<std::uint8_t, kKeyBytes> bytes{};
  bytes.fill(byte);
  return Key::from_bytes(bytes);
}

std::string golden() {
  std::string content("HAPKEYS\0\1\0\2\0\0\0\0\0", 16);
  content += std::string(32, '\x11') + std::string(32, '\x22') + std::string(32, '\x33') + "\xfd\xd3\xda\x63";
  content.resize(8192);
  return content;
}

TEST(KeyFileFormat, MatchesItsGoldenBytes) {
  const PairKeys keys{filled(0x11), filled(0x22), filled(0x33), RotationStage::switched};
  EXPECT_EQ(encode_key_file(keys), golden());
  EXPECT_EQ(parse_key_file(golden()), keys);
}

TEST(KeyFileFormat, APlainSecretIsBothTheStorageKeyAndTheCurrentKey) {
  ASSERT_TRUE(start_crypto());
  const std::string secret(32, 's');
  const Key key = Key::from_secret(std::as_bytes(std::span(secret)));
  EXPECT_EQ(parse_key_file(secret), (PairKeys{key, key, {}}));
}

TEST(KeyFileFormat, DamageIsRefused) {
  for (std::size_t at = 8; at < 116; ++at) {
    std::string content = golden();
    content[at] ^= 1;
    EXPECT_FALSE(parse_key_file(content)) << at;
  }
  for (const std::size_t size : {8U, 40U, 116U, 4096U}) EXPECT_FALSE(parse_key_file(golden().substr(0, size))) << size;
}

TEST(KeyFileFormat, ANewerVersionIsRefusedAsSuch) {
  std::string content = golden();
  content[8] = 2;
  EXPECT_THAT(parse_key_file(content).error(), HasSubstr("version 2"));
}

}  // namespace
}  // namespace hapair::ccm
