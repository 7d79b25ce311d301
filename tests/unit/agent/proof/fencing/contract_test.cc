#include "agent/proof/fencing/contract.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "agent/config/fence_config.h"

namespace hapair::agent {
namespace {

using std::chrono::seconds;
using testing::HasSubstr;

FenceDeviceConfig wrapper(ParameterList options = {}) {
  return {.name = "power", .program = "/opt/wrapper", .options = std::move(options), .timeout = seconds(20)};
}

std::string metadata(const std::string& name, const std::string& actions) {
  return "<resource-agent name='" + name +
         "'><parameters><parameter name='password'/><parameter name='login_timeout'/>" +
         "</parameters><actions><action name='off'/>" + actions + "</actions></resource-agent>";
}

TEST(AFenceContract, FollowsTheMetadataWhateverTheFileIsCalled) {
  const auto meaning = [](const std::string& name, const std::string& on) {
    return contract_of(wrapper(), metadata(name, "<action name='status'/><action " + on + " name='on'/>")).status;
  };
  EXPECT_EQ(meaning("fence_apc", "automatic='0'"), StatusMeaning::power);
  EXPECT_EQ(meaning("fence_switch", "automatic='1'"), StatusMeaning::access);
  EXPECT_EQ(meaning("fence_nvme", "on_target='1' automatic='1'"), StatusMeaning::unusable);
  EXPECT_EQ(meaning("fence_sbd", ""), StatusMeaning::message);
}

TEST(AFenceContract, NamesMissingActions) {
  FenceDeviceConfig device = wrapper();
  EXPECT_EQ(contract_of(device, metadata("a", "<action name='list-status'/>")).status, StatusMeaning::unusable);
  EXPECT_TRUE(contract_of(device, metadata("a", "<action name='status'/>")).findings.empty());
  device.action = FenceAction::reboot;
  EXPECT_THAT(contract_of(device, metadata("a", "<action name='status'/>")).findings.at(0).text,
              HasSubstr("stays off"));
}

TEST(AFenceContract, JudgesNoOptionWithoutMetadata) {
  for (const char* text : {"", "usage: ...", "<resource-agent><parameters><parameter name='a'/>"}) {
    EXPECT_TRUE(contract_of(wrapper({{"any", "1"}}), text).findings.empty()) << text;
  }
}

TEST(AFenceContract, CallsAMisspelledOptionAnErrorAndAForeignOneAWarning) {
  const auto findings =
      contract_of(wrapper({{"login-timeout", "1"}, {"nodename", "b"}, {"pasword", "x"}, {"pcmk_host_list", "b"}}),
                  metadata("a", "<action name='status'/>"))
          .findings;
  ASSERT_EQ(findings.size(), 2U);
  EXPECT_TRUE(findings[0].error);
  EXPECT_THAT(findings[0].text, HasSubstr("did you mean \"password\"?"));
  EXPECT_FALSE(findings[1].error);
}

TEST(AFenceContract, RaisesSbdTimeoutsAboveTheLongestMsgwait) {
  EXPECT_EQ(msgwait_in("Timeout (msgwait)  : 60\nTimeout (msgwait)  : 10\n"), seconds(60));
  EXPECT_EQ(msgwait_in("Timeout (msgwait)"), std::nullopt);
  FenceDeviceConfig device = wrapper({{"power_timeout", "30"}});
  EXPECT_TRUE(fit_to_msgwait(device, seconds(60)));
  EXPECT_EQ(device.timeout, seconds(70));
  EXPECT_EQ(fence_option(device, "power_timeout"), "70");
}

}  // namespace
}  // namespace hapair::agent
