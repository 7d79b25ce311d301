#include "agent/types/nvme/nvmet_check.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace hapair::agent {
namespace {

// Runs the real check on a folder that is laid out like configfs.
class NvmetCheck : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(configfs_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(configfs_); }

  void write(const std::string& name, const std::string& text) const {
    const std::filesystem::path path = configfs_ + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text;
  }

  [[nodiscard]] ActionOutcome outcome() const {
    const ProcessSpec call = nvmet_check(resource_, configfs_).value().first;
    std::string line;
    for (const std::string& word : call.argv) line += word + " ";
    ProcessResult check;
    check.end = ProcessResult::End::exited;
    check.code = std::system((line + ">/dev/null 2>&1").c_str());
    ActionResult started;
    started.outcome = ActionOutcome::succeeded;
    return after_kernel_check(started, check, "").outcome;
  }

  std::string configfs_ = ::testing::TempDir() + "nvmet-XXXXXX";
  ResourceConfig resource_;
};

TEST_F(NvmetCheck, FailsANamespaceThatIsNotEnabled) {
  resource_.type = "ocf:heartbeat:nvmet-namespace";
  resource_.parameters = {{"nqn", "one"}};
  write("/subsystems/one/namespaces/1/enable", "0\n");
  EXPECT_EQ(outcome(), ActionOutcome::failed);
  write("/subsystems/one/namespaces/1/enable", "1\n");
  EXPECT_EQ(outcome(), ActionOutcome::succeeded);
}

TEST_F(NvmetCheck, FailsAPortThatLacksASubsystem) {
  resource_.type = "ocf:heartbeat:nvmet-port";
  resource_.parameters = {{"nqns", "one two"}, {"port_id", "7"}};
  write("/ports/7/subsystems/one", "");
  EXPECT_EQ(outcome(), ActionOutcome::failed);
  write("/ports/7/subsystems/two", "");
  EXPECT_EQ(outcome(), ActionOutcome::succeeded);
  resource_.builtin_check = false;
  EXPECT_FALSE(nvmet_check(resource_));
}

}  // namespace
}  // namespace hapair::agent
