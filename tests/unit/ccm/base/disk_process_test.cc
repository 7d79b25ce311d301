#include "ccm/base/disk_process.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <filesystem>
#include <fstream>

#include "ccm/base/lock_file.h"
#include "tests/unit/ccm/eventually.h"
#include "tests/unit/ccm/temp_folder.h"

namespace hapair::ccm {
namespace {

using Access = DiskProcess::Access;

pid_t only_child() {
  pid_t pid = 0;
  std::ifstream("/proc/thread-self/children") >> pid;
  return pid;
}

class DiskProcessTest : public testing::Test {
 protected:
  DiskProcessTest() { std::ofstream(path_) << std::string(2 * kDirectBlockBytes, 'a'); }
  [[nodiscard]] std::expected<Fd, std::string> lock() const { return lock_file(folder_ / "lock", {}, "busy"); }

  TempFolder folder_;
  std::string path_ = folder_ / "disk";
  std::array<std::byte, kDirectBlockBytes> block_{};
};

TEST_F(DiskProcessTest, ReadsAndWritesBlocks) {
  DiskProcess disk(path_);
  ASSERT_EQ(disk.open(Access::read_write), 0);
  block_.fill(std::byte{'b'});
  EXPECT_EQ(disk.write(1, block_), 0);
  EXPECT_EQ(disk.read(0, block_), 0);
  EXPECT_EQ(block_.back(), std::byte{'a'});
  EXPECT_EQ(read_file(path_, 3 * kDirectBlockBytes),
            std::string(kDirectBlockBytes, 'a') + std::string(kDirectBlockBytes, 'b'));
}

TEST_F(DiskProcessTest, ReturnsErrors) {
  EXPECT_EQ(DiskProcess(folder_ / "missing").open(Access::read_only), ENOENT);
  DiskProcess disk(path_);
  ASSERT_EQ(disk.open(Access::read_only), 0);
  EXPECT_EQ(disk.write(0, block_), EBADF);
  EXPECT_EQ(disk.read(2, block_), EIO);
  disk.close();
  EXPECT_EQ(disk.read(0, block_), EBADF);
}

TEST_F(DiskProcessTest, ReplacesKilledChild) {
  DiskProcess disk(path_);
  ASSERT_EQ(disk.open(Access::read_only), 0);
  ASSERT_GT(only_child(), 0);
  ::kill(only_child(), SIGKILL);
  EXPECT_EQ(disk.read(0, block_), EPIPE);
  EXPECT_FALSE(disk.is_open());
  EXPECT_EQ(only_child(), 0);
  ASSERT_EQ(disk.open(Access::read_only), 0);
  EXPECT_EQ(disk.read(0, block_), 0);
}

TEST_F(DiskProcessTest, ChildHoldsOnlyLockSocketAndDisk) {
  DiskProcess disk(path_, lock().value());
  ASSERT_EQ(disk.open(Access::read_only), 0);
  int descriptors = 0;
  int locks = 0;
  for (const auto& fd : std::filesystem::directory_iterator("/proc/" + std::to_string(only_child()) + "/fd")) {
    ++descriptors;
    if (std::filesystem::read_symlink(fd).filename() == "lock") ++locks;
  }
  EXPECT_EQ(descriptors, 3);
  EXPECT_EQ(locks, 1);
}

TEST_F(DiskProcessTest, StoppedChildEndsWithItsParent) {
  const auto stop_child_and_exit = [&] {
    DiskProcess disk(path_, lock().value());
    ::_exit(disk.open(Access::read_only) == 0 && only_child() > 0 && ::kill(only_child(), SIGSTOP) == 0 ? 0 : 1);
  };
  EXPECT_EXIT(stop_child_and_exit(), testing::ExitedWithCode(0), "");
  EXPECT_TRUE(eventually([&] { return lock().has_value(); }));
}

TEST_F(DiskProcessTest, FindsDiskAfterRootChanges) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root";
  const auto open_in_new_root = [&] {
    DiskProcess disk("/disk");
    ::_exit(disk.start() == 0 && ::chroot((folder_ / ".").c_str()) == 0 ? disk.open(Access::read_only) : 1);
  };
  EXPECT_EXIT(open_in_new_root(), testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace hapair::ccm
