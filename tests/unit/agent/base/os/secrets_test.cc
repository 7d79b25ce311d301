#include "agent/base/os/secrets.h"

#include <gtest/gtest.h>

namespace hapair::agent {
namespace {

std::string shown(const std::string& output, const std::vector<std::string>& secrets) {
  ProcessResult result;
  result.err = output;
  return without_secrets(result, secrets).err;
}

TEST(Secrets, InAListOfOptionsAreHiddenOneByOne) {
  const auto secrets = secrets_among({{"options", "user=carol,password=hunter=2,vers=3.11"}});
  EXPECT_EQ(shown("carol: hunter=2 is wrong for 3.11", secrets), "carol: [redacted] is wrong for 3.11");
}

TEST(Secrets, InAUrlAreHiddenWithoutTheRestOfIt) {
  const auto secrets =
      secrets_among({{"a", "iscsi://carol:hunter2@host:3260/x"}, {"b", "https://host:8443/x?token=abcdef&page=first"}});
  EXPECT_EQ(shown("carol hunter2 3260 abcdef first", secrets), "carol [redacted] 3260 [redacted] first");
}

TEST(Secrets, InACommandAreRecognizedByTheirFlag) {
  const auto secrets = secrets_in_command(
      {"/opt/keys/check", "first", "--password", "hunter2", "--token=abcdef", "second", "--key_file", "/etc/some"});
  EXPECT_EQ(shown("first hunter2 abcdef second /etc/some", secrets), "first [redacted] [redacted] second /etc/some");
}

TEST(Secrets, ThatWouldMatchOrdinaryTextAreLeft) {
  EXPECT_EQ(shown("not on now", secrets_among({{"auth", "on"}, {"options", "password=,chap=no,x=1"}})), "not on now");
}

}  // namespace
}  // namespace hapair::agent
