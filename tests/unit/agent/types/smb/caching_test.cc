#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "agent/types/smb/samba_rules.h"

namespace hapair::files {
namespace {

TEST(SmbCaching, SambaFlushesEachWriteUnlessTheMountDoes) {
  SmbServer server;
  EXPECT_THAT(required_settings(server), testing::HasSubstr("sync always = yes\n"));
  server.mounts_flush = true;
  EXPECT_THAT(required_settings(server),
              testing::HasSubstr("sync always = no\nstrict sync = yes\nsyncops:onclose = yes"));
}

}  // namespace
}  // namespace hapair::files
