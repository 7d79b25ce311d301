#include "agent/types/reservation/storage_key.h"

#include <gtest/gtest.h>

#include "agent/types/reservation/held_record.h"
#include "ccm/base/replace_file.h"
#include "ccm/wire/key_file.h"
#include "tests/unit/ccm/temp_folder.h"

namespace hapair::agent {
namespace {

class StorageKey : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(ccm::start_crypto()); }
  void write(const std::string& content) const {
    ASSERT_TRUE(replace_file(folder_ / "key", content, Durability::until_reboot));
  }
  ccm::Key key(bool reserving = false) const { return storage_key(folder_ / "key", folder_.path(), reserving).value(); }

  ccm::TempFolder folder_;
};

TEST_F(StorageKey, SurvivesARotation) {
  write(std::string(32, 'a'));
  const ccm::Key first = key();
  write(ccm::encode_key_file({first, first.derive("next", {}), {}}));
  EXPECT_EQ(key(), first);
}

TEST_F(StorageKey, AReplacedFileAppliesOnlyOnceNoDiskIsHeld) {
  write(std::string(32, 'a'));
  const ccm::Key first = key(true);
  const HeldRecord held(folder_.path());
  ASSERT_TRUE(held.write("pool-a/disks", {"/dev/x"}));
  write(std::string(32, 'b'));
  EXPECT_EQ(key(), first);
  EXPECT_EQ(key(true), first);
  held.remove("pool-a/disks");
  EXPECT_NE(key(), first);
}

}  // namespace
}  // namespace hapair::agent
