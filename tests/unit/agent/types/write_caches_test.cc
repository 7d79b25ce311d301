#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "agent/types/pool_usages.h"

namespace hapair::agent {
namespace {

using testing::ElementsAre;

PoolList pool_with(const std::string& provider, const std::string& agent, ParameterList parameters) {
  PoolList pools(1);
  ResourceConfig& resource = pools[0].resources.emplace_back();
  resource.provider = provider;
  resource.agent = agent;
  resource.parameters = std::move(parameters);
  return pools;
}

// For each finding: "refused" or "tolerated", and the dataset that its remedy changes.
Lines verdicts_on(const PoolList& pools) {
  ToolReports reports;
  reports.cache_settings = {{"zfs/tank/a", "standard"},
                            {"zfs/tank/b", "disabled"},
                            {"zfs/tank/c", "always"},
                            {"lvm/vg/thin", "a thin or VDO volume"}};
  Lines verdicts;
  for (const VolatileCache& cache : find_volatile_caches(pools, reports))
    verdicts.push_back((cache.refused ? "refused" : "tolerated") +
                       (cache.command.empty() ? std::string() : " " + cache.command.back()));
  return verdicts;
}

PoolList tgt_lun(ParameterList parameters) {
  parameters.emplace_back("implementation", "tgt");
  parameters.emplace_back("path", "/srv/lun.img");
  return pool_with("heartbeat", "iSCSILogicalUnit", std::move(parameters));
}

ParameterList start_corrections(const PoolList& pools) {
  return type_of(pools[0].resources[0]).corrections(pools[0].resources[0], ResourceAction::start, {}, pools);
}

TEST(WriteCaches, AreFoundForEveryLun) {
  const std::string luns = "0 /dev/zvol/tank/a\n1 /dev/zvol/tank/c\n2 /dev/zvol/tank/b-part1\n3 /dev/vg/thin";
  EXPECT_THAT(verdicts_on(pool_with("hapair", "iscsi-target", {{"luns", luns}})),
              ElementsAre("tolerated tank/a", "tolerated tank/b", "refused"));
  EXPECT_THAT(verdicts_on(pool_with("hapair", "iscsi-target", {{"durable", "false"}, {"luns", luns}})),
              ElementsAre("tolerated", "tolerated", "tolerated"));
}

TEST(WriteCaches, OfDebiansKernelTargetsAreRefused) {
  EXPECT_THAT(verdicts_on(pool_with("heartbeat", "nvmet-namespace", {{"backing_path", "/dev/zvol/tank/a"}})),
              ElementsAre("refused tank/a"));
  EXPECT_THAT(verdicts_on(pool_with("heartbeat", "nvmet-namespace", {{"backing_path", "/srv/file"}})),
              ElementsAre("refused"));
  EXPECT_THAT(
      verdicts_on(pool_with("heartbeat", "iSCSILogicalUnit", {{"implementation", "lio-t"}, {"liot_bstype", "fileio"}})),
      ElementsAre("refused"));
}

TEST(WriteCaches, ThatTheUserHasChosenAreTolerated) {
  const PoolList caching_lun = tgt_lun({{"additional_parameters", "mode_page=8:0:18:0x14:0"}});
  for (const PoolList& pools : {pool_with("hapair", "smb-server", {{"durable", "false"}}),
                                pool_with("heartbeat", "exportfs", {{"options", "rw,async"}}), caching_lun})
    EXPECT_THAT(verdicts_on(pools), ElementsAre("tolerated"));
  EXPECT_THAT(start_corrections(caching_lun), ElementsAre());
}

TEST(WriteCaches, AStartMakesATgtLunSynchronous) {
  EXPECT_EQ(start_corrections(tgt_lun({})), (ParameterList{{"tgt_bsoflags", "sync"}}));
  EXPECT_EQ(start_corrections(tgt_lun({{"tgt_bsoflags", "direct"}})), (ParameterList{{"tgt_bsoflags", "direct:sync"}}));
  EXPECT_THAT(verdicts_on(tgt_lun({})), ElementsAre());
  EXPECT_THAT(verdicts_on(tgt_lun({{"tgt_bstype", "aio"}})), ElementsAre("refused"));
}

}  // namespace
}  // namespace hapair::agent
