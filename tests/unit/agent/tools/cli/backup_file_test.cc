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

TEST(BackupFile, KeepsModesOwnersAndWhatWasLeftOut) {
  Backup backup = example();
  backup.attributes = {{"a", {{"/k", {0700, "u", "g"}}}}};
  backup.left_out = {{"b", {{"/x", "why"}}}};
  const std::string bytes = encode_backup(backup);
  EXPECT_EQ(bytes.substr(20),
            "\xa4\x6a"
            "attributes\xa1\x61\x61\xa1\x62/k\xa3\x65group\x61g\x64mode\x19\x01\xc0\x64user\x61u\x6d"
            "configuration\x62{}\x68left_out\xa1\x61\x62\xa1\x62/x\x63why"
            "\x65nodes\xa2\x61\x61\xa1\x62/k\x62\0\xff\x61\x62\xa0"s);
  EXPECT_EQ(decode_backup(bytes), backup);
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
