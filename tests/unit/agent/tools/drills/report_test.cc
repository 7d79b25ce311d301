#include "agent/tools/drills/report.h"

#include <gmock/gmock.h>

#include "agent/tools/drills/drill_text.h"
#include "agent/tools/drills/probe.h"
#include "agent/tools/drills/schedule.h"
#include "tests/unit/agent/tools/drills/pair_fixture.h"

namespace hapair::drills {
namespace {

using cli::Json;
using testing::HasSubstr;
using testing::Not;

class AReport : public APairForDrills {
 protected:
  [[nodiscard]] Json drill(double outage_ms) const {
    const Json pool{{"pool", "pool-b"}, {"permit", "fenced"}, {"permit_ms", 172}, {"served_ms", 300}};
    return {
        {"drill", "20261218-190000-power-off"},
        {"pair", "lab"},
        {"fault", "power-off"},
        {"what", "power <off> & \"on\""},
        {"observer", "alpha"},
        {"partner", "beta"},
        {"began", "2026-12-18T19:00:00"},
        {"took_ms", 9000.0},
        {"problem", ""},
        {"not_protected", Json::array()},
        {"expected", expectation(*fault_named("power-off"), configured())},
        {"measured",
         {{"figures",
           {{"verdict", "unreachable"},
            {"verdict_ms", 42.0},
            {"pools", Json::array({pool})},
            {"outage_ms", outage_ms},
            {"tries", 500},
            {"tries_lost", 32},
            {"protected_again_ms", 9000.0}}},
          {"phases",
           Json::array({Json{{"name", "fence by power"}, {"node", "alpha"}, {"from_ms", 71}, {"to_ms", 171}}})},
          {"marks", Json::array({Json{
                        {"ms", 30}, {"node", "alpha"}, {"kind", "evidence"}, {"text", "<script>alert(1)</script>"}}})},
          {"outages", Json::array({Json{{"from_ms", -9}, {"to_ms", outage_ms - 9}, {"lost", 32}}})}}}};
  }
  static std::string failed(const Json& drill) {
    std::string names;
    for (const Json& each : drill.at("checks")) {
      if (!each.at("ok").get<bool>()) names += each.at("name").get<std::string>() + ";";
    }
    return names;
  }
};

TEST_F(AReport, IsAsExpectedOnlyWhereAllOfItIs) {
  Json good = drill(330);
  judge(good, {});
  EXPECT_EQ(failed(good), "");
  EXPECT_TRUE(good.at("ok").get<bool>());
  Json bad = drill(330);
  bad["measured"]["figures"]["verdict"] = "hung";
  bad["measured"]["figures"]["pools"] = Json::array();
  bad["not_protected"].push_back("beta does not answer");
  judge(bad, {});
  EXPECT_EQ(failed(bad), "verdict;pools served;protected again;");
  EXPECT_FALSE(bad.at("ok").get<bool>());
  Json late = drill(330);
  late["measured"]["figures"]["verdict_ms"] = 5000;
  judge(late, {});
  EXPECT_EQ(failed(late), "verdict in time;");
}

TEST_F(AReport, IsComparedWithEarlierDrills) {
  const std::vector<Json> earlier{drill(300), drill(310), drill(320)};
  Json same = drill(330);
  judge(same, earlier);
  EXPECT_EQ(same.at("earlier").at("outage_median_ms"), 310.0);
  EXPECT_EQ(failed(same), "");
  Json slower = drill(900);
  judge(slower, earlier);
  EXPECT_EQ(failed(slower), "as before;");
  Json late = drill(330);
  late["measured"]["figures"]["pools"][0]["served_ms"] = 5000;
  judge(late, earlier);
  EXPECT_EQ(failed(late), "served as before;");
}

TEST_F(AReport, EscapesWhatComesFromOutside) {
  Json shown = drill(330);
  judge(shown, {});
  const std::string html = report_html(shown);
  EXPECT_THAT(html, Not(HasSubstr("<script")));
  EXPECT_THAT(html, HasSubstr("&lt;script&gt;alert(1)"));
  EXPECT_THAT(html, HasSubstr("power &lt;off&gt; &amp; &quot;on&quot;"));
  EXPECT_THAT(report_junit(shown), HasSubstr("<system-out>power &lt;off&gt; &amp; &quot;on&quot;</system-out>"));
  EXPECT_EQ(escaped("a\x01\xff"), "a ?");
}

TEST_F(AReport, NeverTellsAClockToBeExact) {
  Json shown = drill(330);
  shown["fault_uncertain_ms"] = 2.5;
  shown["clock_uncertain_ms"] = 0.02;
  judge(shown, {});
  const std::string html = report_html(shown);
  EXPECT_THAT(html, HasSubstr("which is timed to within 2.5 ms. The clock offset of beta is known to within 0.1 ms."));
}

TEST_F(AReport, IsJunitWithAFailureForEachExpectation) {
  Json bad = drill(330);
  bad["not_protected"].push_back("beta does not answer");
  judge(bad, {});
  const std::string xml = report_junit(bad);
  EXPECT_THAT(xml, HasSubstr("<testsuite name=\"hapair drill power-off\" tests=\"6\" failures=\"1\" errors=\"0\""));
  EXPECT_THAT(xml, HasSubstr("name=\"protected again\" time=\"0\">\n      <failure message=\"beta does not answer\">"));
}

TEST(AProbe, IsReadOrRefusedWithWhatIsAllowed) {
  EXPECT_EQ(parse_probe("tcp:[fd00::1]:3260")->host, "fd00::1");
  EXPECT_EQ(parse_probe("http://10.0.0.1:8080/health")->path, "/health");
  EXPECT_EQ(parse_probe("http://10.0.0.1")->port, "80");
  EXPECT_EQ(parse_probe("command:/usr/bin/iscsi-inq iscsi://10.0.0.1/x/1")->words.size(), 2U);
  const auto lun = parse_probe("iscsi://[fd00::1]/iqn.2026-01.org.example:pool-a/12");
  ASSERT_TRUE(lun);
  EXPECT_EQ(lun->host, "fd00::1");
  EXPECT_EQ(lun->port, "3260");
  EXPECT_EQ(lun->path, "iqn.2026-01.org.example:pool-a");
  EXPECT_EQ(lun->lun, 12);
  EXPECT_EQ(parse_probe("iscsi://storage:3261/iqn.x/0")->port, "3261");
  EXPECT_EQ(parse_probe("nfs://[fd00::1]/srv/a")->host, "fd00::1");
  EXPECT_EQ(parse_probe("smb://[fd00::1]/")->port, "445");
  EXPECT_FALSE(parse_probe("smb://storage/share"));
  EXPECT_EQ(parse_probe("nfs://storage/srv/a")->path, "/srv/a");
  for (const char* wrong :
       {"", "icmp:10.0.0.1", "iscsi://h", "iscsi://h/iqn.x", "iscsi://h/iqn.x/", "iscsi://h/iqn.x/123456",
        "iscsi:///iqn.x/1", "iscsi://h/iqn.x/1/2", "iscsi://h/pool/1", "tcp:10.0.0.1", "tcp::80", "tcp:h:port",
        "command:ls", "http:///x", "http://h/a b", "nfs://h", "nfs:///a", "nfs://h:2049/a"}) {
    const auto parsed = parse_probe(wrong);
    ASSERT_FALSE(parsed) << wrong;
    EXPECT_THAT(parsed.error(), HasSubstr("allowed: tcp:HOST:PORT"));
  }
}

TEST(ASchedule, RunsItsDrillsInTurn) {
  const Units units = units_of({.faults = {"agent-kill", "planned"}, .when = "Sun 03:00"}, "/usr/bin/hapair",
                               "/etc/hapair/hapair.json", "lab");
  EXPECT_EQ(units.service, R"([Unit]
Description=Failover drills of pair lab: agent-kill, planned
After=hapaird.service

[Service]
Type=oneshot
# The drill helper must outlive a killed drill to undo its fault.
KillMode=process
ExecStart=/usr/bin/hapair --config /etc/hapair/hapair.json drill run agent-kill --yes lab
ExecStart=/usr/bin/hapair --config /etc/hapair/hapair.json drill run planned --yes lab
)");
  EXPECT_THAT(units.timer, HasSubstr("OnCalendar=Sun 03:00\n"));
}

}  // namespace
}  // namespace hapair::drills
