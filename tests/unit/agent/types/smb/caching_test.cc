#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "agent/types/smb/samba_rules.h"

namespace hapair::files {
namespace {

bool caches_forms_beside(const SmbShare& other) {
  SmbServer server;
  server.shares = {{.name = "forms", .folder = "office/forms", .read_only = true}, other};
  EXPECT_TRUE(other.read_only || caching_settings(server, other).starts_with("oplocks = no\n"));
  return caching_settings(server, server.shares.front()) == "oplocks = yes\nkernel oplocks = yes\n";
}

TEST(SmbCaching, IsGrantedOnlyForFilesThatNoShareCanWrite) {
  EXPECT_TRUE(caches_forms_beside({.name = "other", .folder = "office/forms-new"}));
  EXPECT_TRUE(caches_forms_beside({.name = "other", .folder = "office", .read_only = true}));
  for (const char* folder : {"office", "office/forms", "office/forms/new"})
    EXPECT_FALSE(caches_forms_beside({.name = "other", .folder = folder})) << folder;
  EXPECT_FALSE(caches_forms_beside({.name = "other", .folder = "office", .read_only = true, .writers = {"alice"}}));
}

TEST(SmbCaching, SambaFlushesEachWriteUnlessTheMountDoes) {
  SmbServer server;
  EXPECT_THAT(required_settings(server), testing::HasSubstr("sync always = yes\n"));
  server.mounts_flush = true;
  EXPECT_THAT(required_settings(server),
              testing::HasSubstr("sync always = no\nstrict sync = yes\nsyncops:onclose = yes"));
}

}  // namespace
}  // namespace hapair::files
