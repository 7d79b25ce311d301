#include "agent/types/block/backing_disks.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/loop.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <unistd.h>

namespace hapair::block {
namespace {

TEST(BackingDisks, AreRefusedWhileTheNodeHasClaimedThem) {
  const Fd control(::open("/dev/loop-control", O_RDWR | O_CLOEXEC));
  if (!control.valid()) GTEST_SKIP() << "loop devices need root";
  const Fd image(::memfd_create("disk", MFD_CLOEXEC));
  ASSERT_EQ(::ftruncate(image.get(), 1 << 20), 0);
  loop_config config{};
  config.fd = static_cast<std::uint32_t>(image.get());
  config.info.lo_flags = LO_FLAGS_AUTOCLEAR;
  std::string device;
  Fd loop;
  // Another test may take the free device first.
  for (int tries = 0; tries < 10 && !loop.valid(); ++tries) {
    device = "/dev/loop" + std::to_string(::ioctl(control.get(), LOOP_CTL_GET_FREE));
    loop = Fd(::open(device.c_str(), O_RDWR | O_CLOEXEC));
    if (::ioctl(loop.get(), LOOP_CONFIGURE, &config) != 0) loop = Fd();
  }
  ASSERT_TRUE(loop.valid());

  EXPECT_TRUE(require_unclaimed(device).has_value());
  const Fd claim(::open(device.c_str(), O_RDONLY | O_EXCL | O_CLOEXEC));
  ASSERT_TRUE(claim.valid());
  EXPECT_FALSE(require_unclaimed(device).has_value());
}

}  // namespace
}  // namespace hapair::block
