// The packet gate in the running kernel, in a network namespace of the test's own.
#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <linux/if_ether.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>

#include "agent/base/os/run_to_end.h"
#include "agent/proof/gate/gate_filters.h"
#include "agent/proof/gate/gate_program.h"

namespace hapair::agent {
namespace {

using std::chrono::hours;
using Frame = std::vector<std::uint8_t>;

// `offset` counts from the end of the Ethernet header.
Frame frame_with(std::uint16_t protocol, std::ptrdiff_t offset, const std::string& address) {
  Frame frame(100);
  frame[12] = static_cast<std::uint8_t>(protocol >> 8U);
  frame[13] = static_cast<std::uint8_t>(protocol);
  std::ranges::copy(parse_address(address), frame.begin() + ETH_HLEN + offset);
  return frame;
}

Frame icmp6_about(std::uint8_t type, const std::string& address) {
  Frame frame = frame_with(ETH_P_IPV6, 48, address);
  frame[ETH_HLEN + 6] = IPPROTO_ICMPV6;
  frame[ETH_HLEN + 40] = type;
  return frame;
}

class Gate : public testing::Test {
 protected:
  void SetUp() override {
    if (::geteuid() != 0 || ::unshare(CLONE_NEWNET) != 0) GTEST_SKIP() << "needs root";
    shell(
        "ip link add out up type veth peer name far && ip link set far up && "
        "ip address add 192.0.2.1/24 dev out && ip address add 192.0.2.10/24 dev out && "
        "ip neighbor add 192.0.2.3 lladdr 02:00:00:00:00:03 dev out");
    auto loaded = GateProgram::load(attached_gate(), clock_);
    ASSERT_TRUE(loaded) << loaded.error();
    gate_ = std::move(*loaded);
  }

  static void shell(const std::string& script) {
    const ProcessResult result = run_to_end(
        {.argv = {"/bin/sh", "-c", script}, .environment = usual_environment(), .input = "", .timeout = hours(1)});
    ASSERT_TRUE(result.succeeded()) << result.err;
  }

  // With IP_RECVERR, the kernel reports a packet that it has dropped.
  static bool sends_from(const std::string& source) {
    const Fd socket(::socket(AF_INET, SOCK_DGRAM, 0));
    const int on = 1;
    ::setsockopt(socket.get(), IPPROTO_IP, IP_RECVERR, &on, sizeof on);
    const sockaddr_in from{AF_INET, 0, {::inet_addr(source.c_str())}, {}};
    const sockaddr_in to{AF_INET, htons(9), {::inet_addr("192.0.2.3")}, {}};
    EXPECT_EQ(::bind(socket.get(), reinterpret_cast<const sockaddr*>(&from), sizeof from), 0);
    return ::sendto(socket.get(), "x", 1, 0, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 1;
  }

  SystemClock clock_;
  GateProgram gate_;
  const std::vector<AddressBytes> service_{parse_address("192.0.2.10"), parse_address("2001:db8::10")};
};

TEST_F(Gate, DropsEverythingThatSpeaksForALateAddress) {
  const std::vector<Frame> gated{frame_with(ETH_P_IP, 12, "192.0.2.10"), frame_with(ETH_P_ARP, 14, "192.0.2.10"),
                                 frame_with(ETH_P_IPV6, 8, "2001:db8::10"), icmp6_about(136, "2001:db8::10")};
  const std::vector<Frame> others{frame_with(ETH_P_IP, 12, "192.0.2.1"),   frame_with(ETH_P_IP, 16, "192.0.2.10"),
                                  frame_with(ETH_P_ARP, 24, "192.0.2.10"), frame_with(ETH_P_IPV6, 24, "2001:db8::10"),
                                  frame_with(ETH_P_IPV6, 8, "c000:20a::"), icmp6_about(135, "2001:db8::10")};
  const auto drops = [this](const Frame& frame) { return gate_.drops(frame); };
  gate_.close_at(service_, clock_.now() + hours(1));
  EXPECT_TRUE(std::ranges::none_of(gated, drops));
  gate_.close_at(service_, clock_.now());
  EXPECT_TRUE(std::ranges::all_of(gated, drops));
  EXPECT_TRUE(std::ranges::none_of(others, drops));
  gate_.close_at({}, std::nullopt);
  EXPECT_TRUE(std::ranges::none_of(gated, drops));
}

TEST_F(Gate, OutlastsItsProcessAndKeepsItsDeadline) {
  ASSERT_EQ(attach_gate(gate_, {}), "");
  gate_.close_at(service_, clock_.now() + hours(1));
  gate_ = GateProgram();
  gate_ = GateProgram::load(attached_gate(), clock_).value();
  ASSERT_EQ(attach_gate(gate_, {}), "");
  gate_.close_at(service_, std::nullopt);
  EXPECT_TRUE(sends_from("192.0.2.10"));
  gate_.close_at(service_, clock_.now());
  gate_ = GateProgram();
  EXPECT_FALSE(sends_from("192.0.2.10"));
  EXPECT_TRUE(sends_from("192.0.2.1"));
}

TEST_F(Gate, IsClosedForAnAddressThatHasNoDeadlineYet) {
  ASSERT_EQ(attach_gate(gate_, {}), "");
  gate_.close_at(service_, std::nullopt);
  EXPECT_FALSE(sends_from("192.0.2.10"));
}

TEST_F(Gate, ReturnsAfterItsQdiscWasDeleted) {
  ASSERT_EQ(attach_gate(gate_, {}), "");
  gate_.close_at(service_, clock_.now());
  shell("tc qdisc delete dev out clsact");
  EXPECT_TRUE(sends_from("192.0.2.10"));
  ASSERT_EQ(attach_gate(gate_, {}), "");
  EXPECT_FALSE(sends_from("192.0.2.10"));
}

TEST_F(Gate, IsRefusedBesideAnIngressQdiscOnAnInterfaceThatNeedsIt) {
  shell("tc qdisc add dev far ingress");
  EXPECT_EQ(attach_gate(gate_, {}), "");
  EXPECT_THAT(attach_gate(gate_, {"far"}), testing::HasSubstr("far: it has a qdisc of the kind ingress"));
}

TEST_F(Gate, IsRefusedIfThisProcessHasAnotherClock) {
  class Ahead final : public Clock {
   public:
    [[nodiscard]] Instant now() const override { return SystemClock().now() + hours(1); }
    [[nodiscard]] std::int64_t wall_us() const override { return 0; }
  };
  EXPECT_FALSE(GateProgram::load(std::nullopt, Ahead()));
}

}  // namespace
}  // namespace hapair::agent
