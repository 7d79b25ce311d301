#include "agent/proof/fencing/split_record.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include "tests/unit/agent/temp_folder.h"

namespace hapair::agent {
namespace {

class SavedSplit : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(record_.save(terms_)); }
  [[nodiscard]] std::string bytes() const { return test::content_of(folder_ / "split"); }

  test::TempFolder folder_;
  SplitRecord record_{folder_.path(), BootId{{7}}};
  SplitTerms terms_{instant_of_ns(9),
                    {std::chrono::seconds(4), std::chrono::seconds(25)},
                    {std::chrono::seconds(5), std::chrono::seconds(7)},
                    true};
};

TEST_F(SavedSplit, HasAFixedLayout) {
  std::string hex;
  for (const char byte : bytes()) hex += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  EXPECT_EQ(hex,
            "01000100b31a1f6a070000000000000000000000000000000900000000000000"
            "a00f000000000000a8610000000000008813000000000000581b000000000000");
}

TEST_F(SavedSplit, LastsUntilTheSplitOrTheBootEnds) {
  EXPECT_EQ(record_.load().value(), terms_);
  EXPECT_EQ(SplitRecord(folder_.path(), BootId{{8}}).load().value(), std::nullopt);
  ASSERT_TRUE(record_.save(std::nullopt));
  EXPECT_EQ(record_.load().value(), std::nullopt);
}

TEST_F(SavedSplit, IsRefusedIfDamaged) {
  const std::string good = bytes();
  for (std::size_t i = 0; i < good.size(); ++i) {
    folder_.write("split", good.substr(0, i));
    EXPECT_FALSE(record_.load()) << "cut at " << i;
    folder_.write("split", std::string(good).replace(i, 1, 1, static_cast<char>(good[i] + 1)));
    EXPECT_FALSE(record_.load()) << "changed at " << i;
  }
}

}  // namespace
}  // namespace hapair::agent
