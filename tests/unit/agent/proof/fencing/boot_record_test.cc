#include "agent/proof/fencing/boot_record.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include "tests/unit/agent/temp_folder.h"

namespace hapair::agent {
namespace {

using std::chrono::seconds;

class SavedMemory : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(record_.save(memory_)); }
  [[nodiscard]] std::string bytes() const { return test::content_of(folder_ / "proof"); }
  [[nodiscard]] std::string hex(std::size_t from, std::size_t count) const {
    std::string text;
    for (const char byte : bytes().substr(from, count)) text += fmt::format("{:02x}", static_cast<unsigned char>(byte));
    return text;
  }

  test::TempFolder folder_;
  BootRecord record_{folder_.path(), BootId{{7}}};
  BootMemory memory_{
      .contact = Contact{BootId{{8}}, {seconds(4), seconds(25)}, {seconds(5), seconds(7)}, instant_of_ns(9), true},
      .proof = DownProof{ProofSource::operator_, ProofScope::node, instant_of_ns(10), "off", true, false},
      .kept = {{*PoolName::parse("tank"), Epoch(3)}}};
};

TEST_F(SavedMemory, HasAFixedLayout) {
  EXPECT_EQ(bytes().size(), 1024U);
  EXPECT_EQ(hex(0, 96),
            "01001f007e1604830700000000000000000000000000000008000000000000000000000000000000"
            "0900000000000000a00f000000000000a8610000000000008813000000000000581b000000000000"
            "0a0000000000000001026f6666000000");
  EXPECT_EQ(hex(384, 40), "74616e6b" + std::string(56, '0') + "0300000000000000");
}

TEST_F(SavedMemory, LastsUntilTheBootEnds) {
  EXPECT_EQ(record_.load().value(), memory_);
  EXPECT_EQ(BootRecord(folder_.path(), BootId{{8}}).load().value(), BootMemory{});
  ASSERT_TRUE(record_.save({}));
  EXPECT_EQ(record_.load().value(), BootMemory{});
}

TEST_F(SavedMemory, KeepsPendingPowerOffsInFlags) {
  memory_.power_off_incoming = memory_.power_off_outgoing = true;
  ASSERT_TRUE(record_.save(memory_));
  EXPECT_EQ(hex(0, 4), "0100df00");
  EXPECT_EQ(record_.load().value(), memory_);
}

TEST_F(SavedMemory, IsRefusedIfDamaged) {
  const std::string good = bytes();
  for (std::size_t i = 0; i < good.size(); ++i) {
    folder_.write("proof", good.substr(0, i));
    EXPECT_FALSE(record_.load()) << "cut at " << i;
    folder_.write("proof", std::string(good).replace(i, 1, 1, static_cast<char>(good[i] + 1)));
    EXPECT_FALSE(record_.load()) << "changed at " << i;
  }
}

TEST_F(SavedMemory, ReadsTheSplitRecordOfRelease4) {
  const std::string golden =
      "01000100b31a1f6a070000000000000000000000000000000900000000000000"
      "a00f000000000000a8610000000000008813000000000000581b000000000000";
  std::string split;
  for (std::size_t i = 0; i < golden.size(); i += 2)
    split += static_cast<char>(std::stoi(golden.substr(i, 2), nullptr, 16));
  folder_.write("split", split);
  Contact expected = *memory_.contact;
  expected.partner_boot = BootId();
  EXPECT_EQ(record_.load().value(), (BootMemory{.contact = expected, .proof = {}, .kept = {}}));
}

}  // namespace
}  // namespace hapair::agent
