#include "agent/types/drbd/partner_disk.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>

namespace hapair::agent {
namespace {

std::string own(const std::string& state) { return "change device name:r0 volume:0 minor:100 disk:" + state; }
std::string peer(const std::string& state) {
  return "change peer-device name:r0 conn-name:peer volume:0 peer-disk:" + state + " resync-suspended:no";
}

PartnerDisk after(std::initializer_list<std::string> lines) {
  PartnerDisk disk;
  for (const std::string& line : {own("UpToDate"), peer("UpToDate")}) disk.on_event(parse_drbd_event(line));
  for (const std::string& line : lines) disk.on_event(parse_drbd_event(line));
  return disk;
}

TEST(PartnerDisk, HasTheOnlyCopyOnceThisDiskIsUnusable) {
  EXPECT_FALSE(after({}).has_only_copy());
  EXPECT_TRUE(after({own("Failed"), own("Diskless"), peer("DUnknown")}).has_only_copy());
  EXPECT_TRUE(after({peer("DUnknown"), own("Diskless"), own("Attaching"), own("Inconsistent")}).has_only_copy());
  EXPECT_TRUE(after({peer("DUnknown"), own("Outdated")}).has_only_copy());
  EXPECT_FALSE(after({own("Diskless"), peer("DUnknown"), own("Consistent")}).has_only_copy());
}

TEST(PartnerDisk, MayHaveMissedWritesAfterAnyOtherState) {
  for (const char* state : {"Failed", "Diskless", "Outdated", "Inconsistent", "Consistent"})
    EXPECT_FALSE(after({peer(state), peer("DUnknown"), own("Diskless")}).has_only_copy()) << state;
}

TEST(PartnerDisk, IsUnknownAfterMissedEvents) {
  PartnerDisk disk = after({own("Diskless"), peer("DUnknown")});
  disk.forget();
  EXPECT_FALSE(disk.has_only_copy());
}

}  // namespace
}  // namespace hapair::agent
