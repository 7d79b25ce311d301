#include "agent/daemon/conflict_guard.h"

#include "agent/config/config_hash.h"
#include "tests/unit/agent/config/agent_config_file.h"

namespace hapair::agent {
namespace {

// One pool mounts /dev/sda1, and the other has it below DRBD on alpha. Earlier releases accepted that.
class DrbdDiskConflict : public AgentConfigFile, public testing::WithParamInterface<PoolIndex> {
 protected:
  AgentConfig config_on(const std::string& node, const std::string& partner) {
    folder_.write_script("ocf/resource.d/hapair/drbd", "exit 0");
    nlohmann::json given = least();
    given["node"] = node;
    given["partner"] = partner;
    given["fencing"]["devices"][0]["options"]["plug"] = partner;
    given["pools"].insert(given["pools"].begin() + static_cast<int>(drbd_.pool), nlohmann::json::parse(R"({
      "name": "copy", "home": "beta", "resources": [{"name": "drbd", "type": "ocf:hapair:drbd", "parameters": {
        "resource": "copy", "minor": 100, "disk": "alpha=/dev/sda1 beta=/dev/sdz",
        "addresses": "alpha=10.0.0.1 beta=10.0.0.2"}}]})"));
    return load(given).value();
  }

  const ResourceId drbd_{GetParam(), 0};
  const ResourceId mount_{1 - GetParam(), 0};
};

TEST_P(DrbdDiskConflict, RefusesTheLaterStartAndNeverSkipsDrbdsStop) {
  const AgentConfig config = config_on("alpha", "beta");
  Resolver resolver;
  UsageRecords records(folder_ / "records");
  ConflictGuard guard(config, records, [](PoolIndex) { return false; });
  guard.refresh({}, resolver);
  EXPECT_FALSE(guard.intercept({}, {0, 0}, ResourceAction::start, resolver));
  EXPECT_EQ(guard.intercept({}, {1, 0}, ResourceAction::start, resolver).value().outcome, ActionOutcome::failed);
  EXPECT_FALSE(guard.intercept({}, drbd_, ResourceAction::stop, resolver));
  EXPECT_FALSE(guard.intercept({}, drbd_, ResourceAction::monitor, resolver));
  // DRBD holds the disk, so the release check of the other pool must not wait for it.
  EXPECT_TRUE(guard.is_foreign(mount_.pool, {Usage::Kind::device, "/dev/sda1"}));
}

TEST_P(DrbdDiskConflict, IsNotErasedByAnOlderSearch) {
  const AgentConfig config = config_on("alpha", "beta");
  Resolver resolver;
  UsageRecords records(folder_ / "records");
  ConflictGuard guard(config, records, [](PoolIndex) { return false; });
  const Instant found_at(std::chrono::seconds(2));
  guard.refresh(found_at, resolver);
  guard.take(found_at - std::chrono::seconds(1), {});
  EXPECT_EQ(guard.conflicts().size(), 1U);
  guard.take(found_at + std::chrono::seconds(1), {});
  EXPECT_TRUE(guard.conflicts().empty());
}

TEST_P(DrbdDiskConflict, ConcernsOnlyTheNodeThatHasThatDisk) {
  const AgentConfig beta = config_on("beta", "alpha");
  EXPECT_TRUE(find_conflicts(beta.pair, beta.pools).empty());
  EXPECT_EQ(usage_digest(beta.pools[drbd_.pool]), usage_digest(config_on("alpha", "beta").pools[drbd_.pool]));
}

INSTANTIATE_TEST_SUITE_P(InEitherOrder, DrbdDiskConflict, testing::Values(0, 1));

}  // namespace
}  // namespace hapair::agent
