#include "agent/types/iscsi/stuck_logins.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "tests/unit/agent/temp_folder.h"

namespace hapair::block {
namespace {

TEST(StuckLogins, NeedAWaitingConnectionAndABlockedThread) {
  const test::TempFolder folder;
  const std::string& proc = folder.path();
  std::filesystem::create_directory(proc + "/net");
  std::filesystem::create_directory(proc + "/77");
  std::ofstream(proc + "/net/tcp") << "  sl  local_address rem_address   st tx_queue rx_queue tr\n"
                                      "   0: 0B0200C0:0CBC 00000000:0000 0A 00000000:00000000 00:00000000\n"
                                      "   1: 0A0200C0:0CBC 00000000:0000 0A 00000000:00000003 00:00000000\n"
                                      "   2: 0C0200C0:0CBC 010200C0:9C40 01 00000000:00000030 00:00000000\n";
  std::ofstream(proc + "/net/tcp6") << "  sl  local_address remote_address st tx_queue rx_queue tr\n"
                                       "   0: B80D0120000000000000000010000000:0CBD 0:0000 0A 00000000:00000001 00:0\n";
  std::ofstream(proc + "/77/stat") << "77 (iscsi_np) D 2 0 0\n";
  EXPECT_TRUE(logins_are_stuck({"192.0.2.11:3260", "192.0.2.10:3260"}, proc));
  EXPECT_TRUE(logins_are_stuck({"[2001:db8::10]:3261"}, proc));
  EXPECT_FALSE(logins_are_stuck({"192.0.2.11:3260", "192.0.2.12:3260", "192.0.2.10:3261"}, proc));
  std::ofstream(proc + "/77/stat") << "77 (iscsi_np) S 2 0 0\n";
  EXPECT_FALSE(logins_are_stuck({"192.0.2.10:3260"}, proc));
}

}  // namespace
}  // namespace hapair::block
