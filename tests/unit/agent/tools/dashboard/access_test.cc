#include "agent/tools/dashboard/access.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "agent/tools/dashboard/local_user.h"

namespace hapair::dashboard {
namespace {

using testing::ElementsAre;

TEST(AHostIsOurs, WhereNoStrangersNameServerCanHaveGivenIt) {
  const std::vector<std::string> names{"alpha.example.org"};
  for (const char* host : {"localhost", "LocalHost:7480", "127.0.0.1", "127.0.0.1:7480", "10.0.0.7:80", "[::1]:7480",
                           "[fe80::1]", "alpha.example.org:7480", "Alpha.Example.ORG"}) {
    EXPECT_TRUE(is_own_host(host, names)) << host;
  }
  for (const char* host : {"", ":7480", "evil.example", "127.0.0.1.evil.example", "alpha.example.org.evil.example",
                           "localhost.evil.example:7480", "[::1", "[::1]evil.example", "[evil.example]", "alpha"}) {
    EXPECT_FALSE(is_own_host(host, names)) << host;
  }
}

TEST(AnOriginIsOurs, WhereSchemeNameAndPortAreThoseOfTheRequest) {
  EXPECT_TRUE(is_own_origin("http://localhost:7480", "localhost:7480", false));
  EXPECT_TRUE(is_own_origin("https://alpha:7480", "alpha:7480", true));
  for (const char* origin : {"", "null", "https://localhost:7480", "http://localhost:7481", "http://localhost",
                             "http://evil.example", "http://localhost:7480/"}) {
    EXPECT_FALSE(is_own_origin(origin, "localhost:7480", false)) << origin;
  }
}

TEST(Credentials, AreReadOfBasicAuthorizationAlone) {
  const auto anna = credentials_of("Basic YW5uYTpzZWM6cmV0");  // anna:sec:ret
  ASSERT_TRUE(anna);
  EXPECT_EQ(anna->first, "anna");
  EXPECT_EQ(anna->second, "sec:ret");
  for (const std::string& header :
       {std::string(), std::string("Basic "), std::string("Basic !!!"), std::string("Basic YW5uYQ=="),
        std::string("Bearer YW5uYTpzZWM6cmV0"), "Basic " + std::string(4000, 'A')}) {
    EXPECT_FALSE(credentials_of(header)) << header.substr(0, 40);
  }
}

TEST(PoolsAreAsked, ByNameAndByNothingElse) {
  EXPECT_THAT(pools_asked(R"({"pools": ["pool-a", "pool-b"]})").pools, ElementsAre("pool-a", "pool-b"));
  for (const char* body :
       {"", "{", "[]", "null", "{}", R"({"pools": []})", R"({"pools": "pool-a"})", R"({"pools": [1]})",
        R"({"pools": ["pool-a"], "force": true})", R"({"pools": {"0": "pool-a"}})"}) {
    const PoolsAsked asked = pools_asked(body);
    EXPECT_FALSE(asked.problem.empty()) << body;
    EXPECT_TRUE(asked.pools.empty()) << body;
  }
}

TEST(AUserOfThisMachine, IsFoundByHisEndOfTheConnection) {
  // Of each connection over loopback the table has both ends; only the other one is the browser's.
  const std::string table =
      "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"
      "   0: 0100007F:1D38 00000000:0000 0A 00000000:00000000 00:00000000 00000000   998        0 11 1 0 100 0 0 10 0\n"
      "   1: 0100007F:1D38 0100007F:C350 01 00000000:00000000 00:00000000 00000000   998        0 12 1 0 20 4 30 10 "
      "-1\n"
      "   2: 0100007F:C350 0100007F:1D38 01 00000000:00000000 00:00000000 00000000  1000        0 13 1 0 20 4 30 10 "
      "-1\n";
  EXPECT_EQ(owner_in(table, {"127.0.0.1", 50000, "127.0.0.1", 7480}), 1000U);
  EXPECT_EQ(owner_in(table, {"::ffff:127.0.0.1", 7480, "::ffff:127.0.0.1", 50000}), 998U);
  EXPECT_EQ(owner_in(table, {"127.0.0.1", 50001, "127.0.0.1", 7480}), std::nullopt);
  EXPECT_EQ(owner_in(table, {"127.0.0.2", 50000, "127.0.0.1", 7480}), std::nullopt)
      << "the same port on another address";
  EXPECT_EQ(owner_in("", {"127.0.0.1", 1, "127.0.0.1", 2}), std::nullopt);
}

}  // namespace
}  // namespace hapair::dashboard
