#include "agent/core/model/storage_match.h"

#include <gtest/gtest.h>

#include <type_traits>

#include "agent/core/ownership/storage_proof.h"

namespace hapair::agent {
namespace {

using Refused = StorageRefusal::Cause;

static_assert(!std::is_default_constructible_v<StorageProof> && !std::is_aggregate_v<RunResource> &&
              !std::is_constructible_v<RunResource, ResourceId, ResourceAction, Duration, DiskCare>);

StorageIdentity plain_disk(const char* disk, const char* content) { return {.parts = {{disk, content}}}; }

std::optional<Refused> refusal_of(const StorageIdentity& recorded, const StorageIdentity& seen) {
  const auto refusal = compare_storage({1, "/dev/x"}, &recorded, &seen);
  return refusal ? std::optional(refusal->cause) : std::nullopt;
}

TEST(StorageMatch, ADiskNeedsItsIdAndItsFileSystem) {
  const StorageIdentity recorded = plain_disk("wwid=1", "fs");
  EXPECT_EQ(refusal_of(recorded, recorded), std::nullopt);
  EXPECT_EQ(refusal_of(recorded, plain_disk("wwid=2", "fs")), Refused::clone);
  EXPECT_EQ(refusal_of(recorded, plain_disk("wwid=2", "other")), Refused::other);
  EXPECT_EQ(refusal_of(recorded, plain_disk("wwid=1", "other")), Refused::other);
  EXPECT_EQ(refusal_of(plain_disk("wwid=1", ""), plain_disk("wwid=2", "")), Refused::other);
  EXPECT_EQ(refusal_of(plain_disk("wwid=1", ""), plain_disk("", "")), Refused::other);
}

TEST(StorageMatch, ADiskMayBeAttachedInAnotherWay) {
  EXPECT_EQ(refusal_of(plain_disk("wwid=1", "fs"), plain_disk("serial=7", "fs")), std::nullopt);
  EXPECT_EQ(refusal_of(plain_disk("wwid=1", "fs"), plain_disk("", "fs")), std::nullopt);
}

TEST(StorageMatch, ALayerMayLoseGainAndReplaceMembers) {
  const StorageIdentity recorded{"pool", 10, {{"wwid=1", "a"}, {"wwid=2", "b"}}};
  EXPECT_EQ(refusal_of(recorded, {"pool", 10, {{"wwid=2", "b"}}}), std::nullopt);
  EXPECT_EQ(refusal_of(recorded, {"pool", 12, {{"wwid=3", "c"}, {"wwid=4", "d"}}}), std::nullopt);
  EXPECT_EQ(refusal_of(recorded, {"pool", 9, {{"wwid=2", "b"}}}), Refused::stale);
  EXPECT_EQ(refusal_of(recorded, {"pool", 10, {{"wwid=1", "a"}, {"wwid=9", "b"}}}), Refused::clone);
  EXPECT_EQ(refusal_of(recorded, {"namesake", 50, {{"wwid=8", "x"}}}), Refused::other);
}

TEST(StorageMatch, AMissingDiskIsRefusedOnlyIfItIsRecorded) {
  const StorageIdentity recorded = plain_disk("wwid=1", "fs");
  EXPECT_EQ(compare_storage({1, "/dev/x"}, &recorded, nullptr).value_or(StorageRefusal{Refused::other}).cause,
            Refused::missing);
  EXPECT_FALSE(compare_storage({1, "/dev/x"}, nullptr, nullptr));
}

TEST(StorageMatch, TheRecordFollowsOnlyItsOwnStorage) {
  const StorageIdentity recorded = plain_disk("wwid=1", "fs");
  EXPECT_EQ(updated_identity(recorded, plain_disk("wwid=2", "fs")), recorded);
  EXPECT_EQ(updated_identity(recorded, {.parts = {{"wwid=1", "new"}}, .mounted = true}), plain_disk("wwid=1", "new"));

  const StorageIdentity layer{"pool", 10, {{"wwid=1", "a"}}};
  EXPECT_EQ(updated_identity(layer, {"pool", 11, {{"wwid=2", "b"}}}),
            (StorageIdentity{"pool", 11, {{"wwid=1", "a"}, {"wwid=2", "b"}}}));
  EXPECT_EQ(updated_identity(layer, plain_disk("wwid=1", "")), layer) << "the disk could not be read";
}

TEST(StorageMatch, AMountedLayerMayMoveAMemberToAnotherDisk) {
  const StorageIdentity recorded{"btrfs", 0, {{"wwid=1", "a"}}};
  EXPECT_EQ(updated_identity(recorded, {"btrfs", 0, {{"wwid=2", "a"}}}), recorded);
  EXPECT_EQ(updated_identity(recorded, {"btrfs", 0, {{"wwid=2", "a"}}, true}),
            (StorageIdentity{"btrfs", 0, {{"wwid=2", "a"}}}));
}

TEST(StorageMatch, ADisputedNameMustLeadToTheStorageOfTheOldOne) {
  PoolPlan plan;
  plan.storage = {{2, "/dev/new"}};
  const StorageMap recorded{{1, plain_disk("wwid=1", "fs")}};
  EXPECT_FALSE(refusal_of_new_names(plan, {{2, plain_disk("wwid=1", "fs")}}, recorded));
  EXPECT_TRUE(refusal_of_new_names(plan, {{2, plain_disk("wwid=2", "fs")}}, recorded));
  plan.storage.push_back({1, "/dev/old"});
  EXPECT_FALSE(refusal_of_new_names(plan, {{2, plain_disk("wwid=2", "other")}}, recorded)) << "it is an added disk";
}

}  // namespace
}  // namespace hapair::agent
