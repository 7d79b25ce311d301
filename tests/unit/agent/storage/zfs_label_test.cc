#include "agent/types/zfs/zfs_label.h"

#include <gtest/gtest.h>

#include <fstream>
#include <string>

#include "tests/unit/agent/temp_folder.h"

namespace hapair::agent {
namespace {

std::string word(std::uint64_t value, std::size_t size = 4) {
  std::string bytes;
  for (std::size_t left = size; left > 0; --left) bytes += static_cast<char>(value >> (8 * (left - 1)));
  return bytes;
}

std::string xdr_text(const std::string& text) {
  return word(text.size()) + text + std::string((4 - text.size() % 4) % 4, '\0');
}

std::string pair_of(const std::string& name, std::uint64_t type, const std::string& value) {
  const std::string body = xdr_text(name) + word(type) + word(1) + value;
  return word(body.size() + 8) + word(0) + body;
}

std::string label_list(std::uint64_t state, std::uint64_t txg) {
  const auto number = [](const char* name, std::uint64_t value) { return pair_of(name, 8, word(value, 8)); };
  return word(0x01010000) + word(0) + word(1) + number("version", 5000) + pair_of("name", 9, xdr_text("tank1")) +
         number("state", state) + number("txg", txg) + number("pool_guid", 0xf000000000000001) +
         pair_of("hostname", 9, xdr_text("alpha")) + number("guid", 42) + word(0, 8);
}

std::optional<ZfsLabelHead> decoded(const std::string& bytes) {
  return decode_zfs_label(std::as_bytes(std::span(bytes)));
}

TEST(ZfsLabel, NamesItsPoolAndDisk) {
  EXPECT_EQ(decoded(label_list(1, 77)), (ZfsLabelHead{"tank1", 0xf000000000000001, 42, 77}));
}

TEST(ZfsLabel, OfADestroyedPoolOrADetachedDiskIsIgnored) {
  EXPECT_FALSE(decoded(label_list(2, 77)));
  EXPECT_FALSE(decoded(label_list(0, 0)));
  EXPECT_FALSE(decoded(std::string(4096, '\1')));
  EXPECT_FALSE(decoded(label_list(0, 77).substr(0, 100)));
}

TEST(ZfsLabel, IsFoundAtTheEndUnlessThatIsAPartition) {
  constexpr std::size_t kLabelBytes = std::size_t{256} << 10U;
  const test::TempFolder folder;
  const std::string path = folder.path() + "/disk";
  std::string disk(8 * kLabelBytes + 512, '\0');
  const std::string list = label_list(0, 5);
  disk.replace(7 * kLabelBytes + 16384, list.size(), list);
  std::ofstream(path) << disk;
  EXPECT_EQ(read_zfs_label(path, false), decoded(list));
  EXPECT_FALSE(read_zfs_label(path, true));
}

}  // namespace
}  // namespace hapair::agent
