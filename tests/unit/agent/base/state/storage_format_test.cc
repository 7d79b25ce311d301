#include "agent/base/state/storage_format.h"

#include <gtest/gtest.h>

#include <string>

namespace hapair::agent {
namespace {

using namespace std::string_literals;

StorageRecordSet sample_records() {
  return {{PoolName::parse("files").value_or(PoolName()),
           {.revision = 0x0102, .untried = true, .storage = {{0x0304, {"group", 7, {{"wwid=1", "member"}}}}}}}};
}

std::string padded(std::string text, std::size_t size) {
  text.resize(size);
  return text;
}

TEST(StorageFormat, HasFixedBytes) {
  const std::string golden = "HAPSTORE\1\0\0\0\1\0\0\0"s + padded("files", 32) + padded("\2\1", 8) +
                             "\1\0\0\0\1\0\0\0"s + padded("\4\3", 8) + padded("\7", 8) + padded("group", 64) +
                             "\0\0\0\0\1\0\0\0"s + padded("wwid=1", 128) + padded("member", 64) + "\x2c\x29\x46\x0c"s;
  EXPECT_EQ(encode_storage_records(sample_records()), golden);
  EXPECT_EQ(decode_storage_records(golden), sample_records());
}

TEST(StorageFormat, RefusesEveryDamagedOrTruncatedFile) {
  const std::string bytes = encode_storage_records(sample_records());
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    std::string damaged = bytes;
    damaged[i] = static_cast<char>(~damaged[i]);
    EXPECT_FALSE(decode_storage_records(damaged)) << i;
    EXPECT_FALSE(decode_storage_records(bytes.substr(0, i))) << i;
  }
}

}  // namespace
}  // namespace hapair::agent
