#include "agent/types/files/child.h"

#include <gtest/gtest.h>

namespace hapair::files {
namespace {

TEST(Child, ReportsAFailureWithOrWithoutAMessage) {
  EXPECT_EQ(Child({"sh", "-c", "echo no; echo space >&2; exit 1"}).wait().error(), "sh failed: no space");
  EXPECT_EQ(Child({"sh", "-c", "echo; exit 1"}).wait().error(), "sh failed without a message");
}

}  // namespace
}  // namespace hapair::files
