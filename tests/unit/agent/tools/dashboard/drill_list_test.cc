#include "agent/tools/dashboard/drill_list.h"

#include <gmock/gmock.h>

#include "tests/unit/agent/temp_folder.h"

namespace hapair::dashboard {
namespace {

using testing::ElementsAre;

class TheDrillList : public testing::Test {
 protected:
  void keep(const std::string& name, const std::string& report) const {
    folder_.write("drills/" + name + "/report.json", report);
  }
  void keep(const std::string& name) const {
    keep(name, R"({"drill": ")" + name +
                   R"(", "checks": [], "measured": {"figures": {}, "phases": [], "marks": [], "outages": []}})");
  }
  std::vector<std::string> names() {
    std::vector<std::string> names;
    for (const cli::Json& row : list_.rows()) names.push_back(row["drill"]);
    return names;
  }
  test::TempFolder folder_;
  DrillList list_{folder_.path()};
};

TEST_F(TheDrillList, BeginsWithTheNewestAndEndsWithTheOldestThatIsShown) {
  EXPECT_THAT(names(), ElementsAre());
  for (std::size_t i = 0; i < kDrillsShown + 5; ++i) keep("drill-" + std::to_string(100 + i));
  const auto shown = names();
  ASSERT_EQ(shown.size(), kDrillsShown);
  EXPECT_EQ(shown.front(), "drill-" + std::to_string(100 + kDrillsShown + 4));
  EXPECT_EQ(shown.back(), "drill-105");
}

TEST_F(TheDrillList, LeavesOutWhatIsNoReportUntilItIsOne) {
  keep("drill-1");
  keep("drill-2", "{\"drill\": \"drill-2\", \"che");
  EXPECT_THAT(names(), ElementsAre("drill-1"));
  keep("drill-2");
  EXPECT_THAT(names(), ElementsAre("drill-2", "drill-1"));
}

}  // namespace
}  // namespace hapair::dashboard
