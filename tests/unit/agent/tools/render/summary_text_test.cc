#include "agent/tools/render/summary_text.h"

#include <gtest/gtest.h>

namespace hapair::cli {
namespace {

TEST(SummaryText, ShowsAnOutageThatAHoldProlongs) {
  control::v1::StatusReply status;
  control::v1::HealthFinding& finding = *status.mutable_health()->add_findings();
  finding.set_check("pool");
  finding.set_text("tank is not fully running");
  finding.set_next_step("run on alpha: hapair maintenance off");
  status.mutable_health()->add_holds()->set_release(finding.next_step());
  EXPECT_TRUE(summary_text(status, {}).contains(finding.text()));
  finding.set_planned(true);
  EXPECT_FALSE(summary_text(status, {}).contains(finding.text()));
}

}  // namespace
}  // namespace hapair::cli
