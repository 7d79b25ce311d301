#include <gtest/gtest.h>

#include "agent/types/drbd/drbd_resource.h"
#include "tests/unit/agent/temp_folder.h"

namespace hapair::agent {
namespace {

TEST(WitnessAgreement, HasFixedTextAndReadsThatOfEarlierReleases) {
  const test::TempFolder folder;
  for (const auto& [record, text] : {std::pair{WitnessRecord{}, ""}, {WitnessRecord{Epoch(7), 12}, "7 0 12"}}) {
    EXPECT_EQ(agreement_text(record), text);
    EXPECT_EQ(read_agreement(folder.write("agreed", text)), record);
  }
  EXPECT_EQ(read_agreement(folder.write("agreed", "7 12")), (WitnessRecord{Epoch(7), 12}));
  EXPECT_EQ(read_agreement(folder.write("agreed", "7")), std::nullopt);
}

}  // namespace
}  // namespace hapair::agent
