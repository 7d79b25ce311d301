// Takes a pool of the example type from the command line through everything that asks the types.
#include <gmock/gmock.h>

#include "agent/config/config_hash.h"
#include "agent/config/container_promise.h"
#include "agent/tools/cli/setup/pool_plan.h"
#include "agent/types/pool_usages.h"
#include "agent/types/setup/type_setup.h"
#include "tests/unit/agent/config/agent_config_file.h"

namespace hapair::agent {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::Field;
using testing::HasSubstr;

class NewType : public AgentConfigFile {
 protected:
  // Adds a pool on the disk of the existing one.
  AgentConfig with_pool(const std::string& color) {
    folder_.write_script("ocf/resource.d/hapair/example", "exit 0");
    places_.reserve_program = "/usr/sbin/hapair-reserve";
    cli::PairPlan plan;
    plan.node = "alpha";
    plan.links = {{"link", "10.0.0.1", "10.0.0.2"}};
    auto pool =
        cli::take_pool("name=new,home=alpha,device=/dev/sda1,ip=192.0.2.10/24,service=example,color=" + color, plan)
            .value();
    pool.reserved = true;
    nlohmann::json given = least();
    given["pools"].push_back(nlohmann::json::parse(cli::pool_text(plan, pool)));
    return load(given).value();
  }
};

TEST_F(NewType, IsCoveredByTheSafetyChecks) {
  const AgentConfig config = with_pool("red");
  EXPECT_THAT(find_conflicts(config.pair, config.pools),
              ElementsAre(Field(&Conflict::text, HasSubstr("(new/server)"))));
  EXPECT_THAT(config.pools[1].resources[0].storage, ElementsAre("device:/dev/sda1"));
  EXPECT_THAT(resources_in_the_kernel(config.pools[1]), ElementsAre(HasSubstr("server")));
  EXPECT_THAT(find_volatile_caches(config.pools, {}), ElementsAre(Field(&VolatileCache::text, HasSubstr("flushes"))));
  EXPECT_THAT(needs_of(config.pools[1]), Contains(Need{Need::Kind::disk, "/dev/sda1"}));
}

TEST_F(NewType, IsCheckedPreparedAndExplained) {
  const AgentConfig config = with_pool("black");
  EXPECT_THAT(
      cli::check_types(config.pair, config.pools, config.source, config.state_dir, cli::ReviewDepth::file).warnings,
      ElementsAre(HasSubstr("too dark")));
  EXPECT_THAT(cli::pending_preparation(config.pair, config.pools),
              Contains(Field(&cli::PreparationStep::command, ElementsAre("modprobe", "example"))));
  EXPECT_THAT(cli::client_help(config.pools[1], 0).commands, ElementsAre("connect 192.0.2.10"));
}

TEST_F(NewType, ChangesALiveParameterWithoutARestart) {
  EXPECT_EQ(definition_hash(without_live_parameters(with_pool("red").pools[1].resources[1])),
            definition_hash(without_live_parameters(with_pool("blue").pools[1].resources[1])));
}

}  // namespace
}  // namespace hapair::agent
