// The table of findings, and docs/findings.md, which UPDATE_GOLDEN=1 rewrites.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <set>
#include <sstream>

#include "agent/health/health.h"
#include "agent/health/node_findings.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

std::string prevented_text(const Prevents& prevents) {
  std::string text;
  if (prevents.planned_move) append_item(text, "planned move");
  if (prevents.start) append_item(text, "start");
  if (prevents.change) append_item(text, "change");
  return text;
}

std::string reference_table() {
  std::string table =
      "| Code | `check` | Level | Prevents | Text | Next step |\n| --- | --- | --- | --- | --- | --- |\n";
  for (const FindingKind& kind : finding_table::kRows) {
    const auto finding = make_finding(kind, "NODE", "OTHER", {"POOL", "NAME", "...", {"(depends on the cause)"}});
    const char* ending = finding.planned() ? ", hold" : finding.passes() ? ", passes" : "";
    table += fmt::format("| `{}` | `{}` | {}{} | {} | {} | {} |\n", kind.code, kind.check,
                         kind.level == HealthLevel::ok ? "notice" : finding.level(), ending,
                         prevented_text(kind.prevents), finding.text(), finding.next_step());
  }
  return table;
}

TEST(FindingTable, HasEachCodeOnce) {
  std::set<std::string_view> codes;
  for (const FindingKind& kind : finding_table::kRows) EXPECT_TRUE(codes.insert(kind.code).second) << kind.code;
}

TEST(FindingTable, IsWhatTheManualLists) {
  const std::string path = HAPAIR_DOCS "findings.md";
  std::ostringstream page;
  page << std::ifstream(path).rdbuf();
  const std::string expected = page.str().substr(0, page.str().find("| Code |")) + reference_table();
  if (std::getenv("UPDATE_GOLDEN") != nullptr) {
    std::ofstream(path) << expected;
    return;
  }
  EXPECT_EQ(page.str(), expected);
}

TEST(FindingTable, LeavesBracesInANameAsTheyAre) {
  const auto finding = make_finding(FindingCode("conflict").kind(), "alpha", "beta", {.detail = "/srv/{node}/{"});
  EXPECT_TRUE(finding.text().contains("/srv/{node}/{"));
}

TEST(FindingTable, DecidesWhichPoolsAFindingKeepsFromMovingHere) {
  control::v1::StatusReply status;
  status.add_pools()->set_name("a");
  status.add_pools()->set_name("b");
  const auto unready = [&status](const FindingCode& code, const std::string& pool) {
    control::v1::NodeReport report;
    *report.add_extras() = make_finding(code.kind(), "alpha", "beta", {.pool = pool});
    return extra_faults(status, report).unready;
  };
  EXPECT_EQ(unready("low-space", "b"), 0);
  EXPECT_EQ(unready("cannot-serve", "b"), 2);
  EXPECT_EQ(unready("conflict", ""), 3);
}

TEST(FindingTable, GivesAFindingOfTheLastReleaseTheCodeOfItsFlag) {
  control::v1::StatusReply status;
  status.set_node("alpha");
  status.set_partner("beta");
  status.mutable_partner_status()->set_verdict("alive");
  HealthFacts facts{.partner = PartnerView()};
  facts.partner->faults = NodeFaults::kUnchecked;
  control::v1::HealthFinding& reported = *facts.partner_report.add_details();
  reported.set_check("readiness");
  reported.set_text("its own words");
  Findings findings(status);
  check_nodes(status, facts, findings);
  ASSERT_EQ(findings.all().size(), 1U);
  EXPECT_EQ(findings.all()[0].text(), "its own words");
  EXPECT_TRUE(has_code(findings.all()[0], "unchecked") && findings.all()[0].passes());
}

TEST(FindingTable, KeepsNoticesOutOfTheFindings) {
  control::v1::StatusReply status;
  status.mutable_ccm()->set_running(true);
  const int findings = assess_health(status, {}).findings_size();
  status.mutable_local_health()->set_factor(2);
  const control::v1::Health health = assess_health(status, {});
  EXPECT_EQ(health.findings_size(), findings);
  ASSERT_EQ(health.notices_size(), 1);
  EXPECT_TRUE(has_code(health.notices(0), "overloaded"));
}

}  // namespace
}  // namespace hapair::agent
