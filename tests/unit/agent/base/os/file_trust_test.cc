#include "agent/base/os/file_trust.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <filesystem>

#include "tests/unit/agent/temp_folder.h"

namespace hapair::agent {
namespace {

class FileTrust : public testing::Test {
 protected:
  static std::string cause(const std::string& path) {
    const auto trusted = check_trusted(path);
    return trusted ? "" : trusted.error();
  }

  test::TempFolder folder_;
  std::string script_ = folder_.write_script("outer/inner/script", "true");
};

TEST_F(FileTrust, NamesTheEntryThatEveryoneCanWrite) {
  for (const std::string& entry : {script_, folder_ / "outer/inner", folder_ / "outer"}) {
    EXPECT_EQ(cause(script_), "");
    ::chmod(entry.c_str(), 0757);
    EXPECT_THAT(cause(script_), testing::EndsWith(" " + entry));
    ::chmod(entry.c_str(), 0755);
  }
}

TEST_F(FileTrust, AcceptsAStickyFolder) {
  ::chmod((folder_ / "outer").c_str(), 01777);
  EXPECT_EQ(cause(script_), "");
}

TEST_F(FileTrust, FollowsLinksAndEndsInALoop) {
  std::filesystem::create_symlink("outer/inner/script", folder_ / "link");
  std::filesystem::create_symlink("loop", folder_ / "loop");
  EXPECT_EQ(cause(folder_ / "link"), "");
  EXPECT_EQ(cause(folder_ / "loop"), "");
  ::chmod((folder_ / "outer").c_str(), 0777);
  EXPECT_NE(cause(folder_ / "link"), "");
}

TEST_F(FileTrust, RefusesAnotherOwnerAndAWritingGroup) {
  constexpr uid_t kStranger = 54321;
  if (::chown(script_.c_str(), kStranger, kStranger) != 0) GTEST_SKIP() << "needs root";
  EXPECT_NE(cause(script_), "");
  ASSERT_EQ(::chown(script_.c_str(), 0, kStranger), 0);
  EXPECT_EQ(cause(script_), "");
  ::chmod(script_.c_str(), 0770);
  EXPECT_NE(cause(script_), "");
}

TEST_F(FileTrust, RefusesAnAclThatLetsAnotherUserWrite) {
  // The version, and then each entry's tag and rights, and its ID.
  constexpr std::uint32_t kNoId = 0xffffffff;
  constexpr std::array<std::uint32_t, 11> kAcl{2,     0x70001, kNoId, 0x70002, 54321, 0x50004,
                                               kNoId, 0x70010, kNoId, 0x50020, kNoId};
  if (::setxattr(script_.c_str(), "system.posix_acl_access", kAcl.data(), sizeof kAcl, 0) != 0)
    GTEST_SKIP() << "needs ACLs";
  EXPECT_NE(cause(script_), "");
}

TEST(ScriptsInACommand, IncludeThatOfAnInterpreterButNoOtherArgument) {
  using testing::ElementsAre;
  EXPECT_THAT(scripts_in({"/usr/bin/python3.11", "-B", "/etc/veto", "/srv/a"}),
              ElementsAre("/usr/bin/python3.11", "/etc/veto"));
  EXPECT_THAT(scripts_in({"/etc/veto", "/srv/a"}), ElementsAre("/etc/veto"));
}

}  // namespace
}  // namespace hapair::agent
