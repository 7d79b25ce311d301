// The sample files were packed by libnvpair 2.1, as the kernel packs them.
#include "agent/types/outside/zfs_cache.h"

#include <gtest/gtest.h>
#include "agent/types/setup/preparation.h"

namespace hapair::cli::outside {
namespace {

std::string sample(const std::string& pools) {
  std::string content = settings_in(HAPAIR_ZFS_CACHES "/" + pools + ".cache");
  EXPECT_FALSE(content.empty());
  return content;
}

TEST(ZfsCache, KeepsTheOtherPools) {
  EXPECT_EQ(without_cached_pool(sample("tank2-tank"), "tank"), sample("tank2"));
  EXPECT_EQ(without_cached_pool(sample("tank2-tank"), "tank2"), sample("tank"));
}

TEST(ZfsCache, IsEmptyWithoutItsLastPool) { EXPECT_EQ(without_cached_pool(sample("tank"), "tank"), ""); }

TEST(ZfsCache, MatchesOnlyTheWholeNameOfAPool) {
  for (const char* name : {"tank", "tank22", "version", "children"})
    EXPECT_EQ(without_cached_pool(sample("tank2"), name), sample("tank2"));
}

TEST(ZfsCache, LeavesATruncatedFileAlone) {
  const std::string whole = sample("tank");
  for (std::size_t size = 0; size + sizeof(std::uint32_t) < whole.size(); ++size)
    EXPECT_EQ(without_cached_pool(whole.substr(0, size), "tank"), whole.substr(0, size));
}

}  // namespace
}  // namespace hapair::cli::outside
