#include "agent/tools/cli/apply/backup_file.h"

#include <gtest/gtest.h>

namespace hapair::cli {
namespace {

using namespace std::string_literals;

Backup example() { return {"{}", {{"a", {{"/k", "\0\xff"s}}}, {"b", {}}}}; }

TEST(BackupFile, HasTheBytesOfVersion1) {
  const std::string golden =
      "HAPBACKP\x01\0\0\0\x25\0\0\0\x16\x5e\xd3\x44\xa2\x6d"
      "configuration\x62{}\x65nodes\xa2\x61\x61\xa1\x62/k\x62\0\xff\x61\x62\xa0"s;
  EXPECT_EQ(encode_backup(example()), golden);
  EXPECT_EQ(decode_backup(golden), example());
}

TEST(BackupFile, RefusesEachChangedOrMissingByte) {
  const std::string bytes = encode_backup(example());
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    std::string changed = bytes;
    changed[i] ^= 1;
    EXPECT_FALSE(decode_backup(changed)) << i;
    EXPECT_FALSE(decode_backup(bytes.substr(0, i))) << i;
  }
}

}  // namespace
}  // namespace hapair::cli
