#include "agent/types/address/service_links.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "agent/types/address/interface_poll.h"

namespace hapair::agent {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

PoolConfig pool_with(ParameterList parameters) {
  PoolConfig pool;
  ResourceConfig& address = pool.resources.emplace_back();
  address.provider = "heartbeat";
  address.agent = "IPaddr2";
  address.parameters = std::move(parameters);
  return pool;
}

const Subnet kWide{{10, 0, 0, 0}, {255, 0, 0, 0}};
const Subnet kNarrow{{10, 1, 0, 0}, {255, 255, 0, 0}};

TEST(ServiceLinks, ANamedInterfaceIsDownWithoutALinkOrWhenItIsMissing) {
  ServiceLinks links(pool_with({{"ip", "10.1.0.9"}, {"nic", "eth1:vip"}}));
  EXPECT_THAT(links.down({{"eth0", false, {kNarrow}}, {"eth1", true}}), IsEmpty());
  EXPECT_THAT(links.down({{"eth1", false}}), ElementsAre("eth1"));
  EXPECT_THAT(links.down({}), ElementsAre("eth1"));
}

TEST(ServiceLinks, OtherwiseTheLongestPrefixCountsAndIsRemembered) {
  ServiceLinks links(pool_with({{"ip", "10.1.0.9"}}));
  EXPECT_THAT(links.down({{"eth0", false}}), ElementsAre("the subnet of 10.1.0.9"));
  EXPECT_TRUE(links.all_down());
  EXPECT_THAT(links.down({{"eth0", true, {kWide}}, {"eth1", false, {kNarrow}}}), ElementsAre("eth1"));
  EXPECT_THAT(links.down({{"eth1", false}}), ElementsAre("eth1"));
}

TEST(ServiceLinks, ARepairedLinkCountsOnceItsSubnetIsBack) {
  ServiceLinks links(pool_with({{"ip", "10.1.0.9"}}));
  EXPECT_THAT(links.down({{"eth1", false, {kNarrow}}}), ElementsAre("eth1"));
  EXPECT_THAT(links.down({{"eth1", true}}), ElementsAre("the subnet of 10.1.0.9"));
  EXPECT_TRUE(links.all_down());
  EXPECT_THAT(links.down({{"eth1", true, {kNarrow}}}), IsEmpty());
}

TEST(ServiceLinks, TheCheckCanBeTurnedOff) {
  PoolConfig pool = pool_with({{"nic", "eth1"}});
  pool.resources[0].builtin_check = false;
  EXPECT_THAT(ServiceLinks(pool).down({}), IsEmpty());
}

TEST(ServiceLinks, TheLoopbackInterfaceIsReadWithItsSubnet) {
  EXPECT_THAT(read_interfaces().value(),
              testing::Contains(
                  testing::Field(&Interface::subnets, testing::Contains(Subnet{{127, 0, 0, 0}, {255, 0, 0, 0}}))));
}

}  // namespace
}  // namespace hapair::agent
