#include <gmock/gmock.h>

#include "tests/unit/agent/proof/fencing/monitor_rig.h"

namespace hapair::agent {
namespace {

Instant at(int ms) { return Instant(std::chrono::milliseconds(ms)); }
Presence alive(int since_ms, std::uint8_t boot) {
  return {.alive = true, .since = at(since_ms), .boot = BootId{{boot}}};
}

// A trusted device reads off at 1 s, while the partner still appears alive.
DeviceTrust read_off() {
  DeviceTrust device(Trust::trusted, std::chrono::milliseconds(600));
  device.begin_query(at(990), alive(0, 1));
  device.on_reading(at(1000), PowerState::off, alive(0, 1));
  device.review(at(1030), alive(0, 1));
  return device;
}

TEST(DeviceTrust, SurvivesAPowerFailureThatTheDeviceSeesBeforeTheHeartbeatsDo) {
  DeviceTrust device = read_off();
  device.review(at(1600), {});
  device.review(at(90'000), alive(90'000, 2));
  EXPECT_TRUE(device.off_is_proof());
}

TEST(DeviceTrust, IsLostIfThePartnerStaysAliveOrReturnsWithoutAReboot) {
  for (const Presence& partner : {alive(0, 1), alive(1500, 1), alive(0, 0)}) {
    DeviceTrust device = read_off();
    device.review(at(1600), partner);
    EXPECT_EQ(device.trust(), Trust::untrusted);
    device.on_switched_off();
    EXPECT_FALSE(device.off_is_proof());
  }
}

TEST(TheTrustFile, HasTheseBytesAndRefusesAnyDamage) {
  TrustEntry entry{.trust = Trust::trusted};
  entry.device.fill('d');
  using std::string_literals::operator""s;
  const std::string golden = "HAPFENCE\1\0\0\0\1\0\0\0"s + std::string(32, 'd') + "\1\0\0\0\xad\xbd\x93\x48"s;
  const auto bytes = encode_trust({entry});
  EXPECT_TRUE(std::ranges::equal(bytes, std::as_bytes(std::span(golden))));
  EXPECT_THAT(decode_trust(bytes).value(), testing::ElementsAre(entry));
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    auto damaged = bytes;
    damaged[i] ^= std::byte{1};
    EXPECT_FALSE(decode_trust(damaged)) << i;
    EXPECT_FALSE(decode_trust(std::span(bytes).first(i))) << i;
  }
}

using TheTrustStore = MonitorRig;

TEST_F(TheTrustStore, OutlivesTheDaemonAndTrustsNothingAfterDamage) {
  const FenceDeviceConfig device = add_agent("a", "");
  std::string problem;
  const auto open = [&](const char* partner) {
    return TrustStore(loop_.get(), folder_ / "", *NodeName::parse(partner),
                      [&](const std::string& text) { problem = text; });
  };
  DeviceState state({.name = "power", .measured_off = std::chrono::seconds(13)}, DeviceTrust(Trust::trusted, {}));
  state.set_shared(true);
  open("beta").set(device, state);
  const TrustEntry stored = open("beta").get(device);
  EXPECT_EQ(stored.trust, Trust::trusted);
  const auto bytes = encode_trust({stored});
  EXPECT_THAT(std::vector(bytes.begin() + 48, bytes.begin() + 52),
              testing::ElementsAre(std::byte{1}, std::byte{1}, std::byte{0x14}, std::byte{5}));
  EXPECT_EQ(open("gamma").get(device).trust, Trust::unverified);
  folder_.write("fence-trust", "short");
  EXPECT_EQ(open("beta").get(device).trust, Trust::unverified);
  EXPECT_THAT(problem, testing::HasSubstr("is ignored: it is truncated"));
}

}  // namespace
}  // namespace hapair::agent
