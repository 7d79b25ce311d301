#include "agent/config/dashboard_config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/agent/temp_folder.h"

namespace hapair::agent {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::HasSubstr;
using testing::SizeIs;

const std::string kHash = "$argon2id$v=19$m=65536,t=2,p=1$c2FsdHNhbHRzYWx0c2FsdA$" + std::string(43, 'x');

class TheDashboardSection : public testing::Test {
 protected:
  auto load(const std::string& section) const {
    return load_dashboard_config(folder_.write("hapair.json", "{\"pair\": \"p\"" + section + "}"));
  }
  std::vector<std::string> problems(const std::string& section) const {
    const auto config = load(", \"dashboard\": " + section);
    return config ? std::vector<std::string>{} : config.error().lines();
  }
  test::TempFolder folder_;
};

TEST_F(TheDashboardSection, MayBeLeftOutAndIsLoopbackWithoutActionsThen) {
  const auto config = load("");
  ASSERT_TRUE(config);
  EXPECT_EQ(config->address, "127.0.0.1");
  EXPECT_EQ(config->port, 7480);
  EXPECT_FALSE(config->actions);
  EXPECT_EQ(config->run_dir, "/run/hapair");
}

TEST_F(TheDashboardSection, ReachesOtherMachinesOnlyWithCertificateAndLogin) {
  for (const char* address : {"0.0.0.0", "10.0.0.1", "::", "fe80::1"}) {
    const std::string section = std::string("{\"address\": \"") + address + "\"";
    EXPECT_THAT(problems(section + "}"), AllOf(SizeIs(2), Contains(HasSubstr("dashboard.certificate: ")),
                                               Contains(HasSubstr("dashboard.users: "))))
        << address;
    EXPECT_THAT(problems(section + R"(, "certificate": "/c", "certificate_key": "/k"})"), SizeIs(1));
    EXPECT_THAT(problems(section + R"(, "users": {"anna": ")" + kHash + R"("}})"), SizeIs(1));
    EXPECT_THAT(
        problems(section + R"(, "certificate": "/c", "certificate_key": "/k", "users": {"anna": ")" + kHash + R"("}})"),
        SizeIs(0));
  }
  EXPECT_THAT(problems(R"({"address": "127.0.0.2"})"), SizeIs(0));
  EXPECT_THAT(problems(R"({"address": "::1"})"), SizeIs(0));
}

TEST_F(TheDashboardSection, NamesWhatIsWrongWithIt) {
  EXPECT_THAT(problems(R"({"address": "alpha"})"), Contains(HasSubstr("dashboard.address: found \"alpha\"")));
  EXPECT_THAT(problems(R"({"port": 70000})"), Contains(HasSubstr("dashboard.port")));
  EXPECT_THAT(problems(R"({"users": {"anna": "secret"}})"), Contains(HasSubstr("--hash-password")));
  EXPECT_THAT(problems(R"({"users": {"an na": ")" + kHash + R"("}})"), Contains(HasSubstr("the name \"an na\"")));
  EXPECT_THAT(problems(R"({"hosts": ["http://alpha"]})"), Contains(HasSubstr("without scheme or port")));
  EXPECT_THAT(problems(R"({"certificate": "/c"})"), Contains(HasSubstr("must be set together")));
  EXPECT_THAT(problems(R"({"action": true})"), Contains(HasSubstr("actions")));
  EXPECT_THAT(problems(R"({"fleet": {"pages": ["gamma:7480"]}})"), Contains(HasSubstr("https://HOST:PORT")));
  EXPECT_THAT(problems(R"({"fleet": {"pages": ["http://gamma:7480"], "login_file": "/l"}})"),
              Contains(HasSubstr("use https:// for every page")));
}

TEST_F(TheDashboardSection, RefusesATruncatedHashAndAViewerWithoutAPassword) {
  EXPECT_THAT(problems(R"({"users": {"anna": ")" + kHash.substr(0, kHash.size() - 1) + R"("}})"),
              Contains(HasSubstr("not a whole password hash")));
  EXPECT_THAT(problems(R"({"viewers": ["anna"]})"), Contains(HasSubstr("dashboard.users")));
}

}  // namespace
}  // namespace hapair::agent
