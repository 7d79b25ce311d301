// The golden bytes were computed with Python's BLAKE2b and libsodium's AES-GCM.
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <vector>

#include "ccm/fabric/iwarp/frame_seal.h"
#include "ccm/fabric/iwarp/stream.h"
#include "ccm/fabric/port_gate.h"
#include "tests/unit/ccm/fabric/iwarp/frames.h"

namespace hapair::ccm::iwarp {
namespace {

using Role = FrameSeal::Role;
using Verdict = PortGate::Verdict;

// Fills each request with the next number.
class CountingRandom final : public Random {
 public:
  void fill(std::span<std::byte> bytes) override { std::ranges::fill(bytes, std::byte{++last_}); }

 private:
  std::uint8_t last_ = 0;
};

PortToken filled_token(std::uint8_t mark) {
  PortToken token{};
  token.fill(mark);
  return token;
}

std::string hex_of(std::span<const std::uint8_t> bytes) { return hex(std::as_bytes(bytes)); }

class PortAdmissionTest : public ::testing::Test {
 protected:
  // Returns the request that answers the challenge.
  PortToken answer_challenge() {
    caller_.begin(filled_token(1));
    EXPECT_EQ(gate_.check(caller_.request().token), Verdict::challenge);
    EXPECT_TRUE(caller_.take_challenge(gate_.challenge(caller_.request().token)));
    return caller_.request().token;
  }

  CountingRandom random_;
  PortGate gate_{filled_token(1), PortProtection::encrypted, random_};
  PortCaller caller_{PortProtection::encrypted, random_};
};

TEST_F(PortAdmissionTest, HasTheGoldenBytes) {
  caller_.begin(filled_token(1));
  EXPECT_EQ(hex_of(caller_.request().token), "02020202020202020202020202020202b9d535ef445a4237fab7f6328fe47119");
  const PortChallenge challenge = gate_.challenge(caller_.request().token);
  EXPECT_EQ(hex(challenge), "01010101010101010101010101010101ac1c5fb6a8db2817e5361a30df0b337d");
  ASSERT_TRUE(caller_.take_challenge(challenge));
  EXPECT_EQ(hex_of(caller_.request().token), "0202020202020202020202020202020214c9beeb8209551f2608ba472668b2a7");
  EXPECT_EQ(hex_of(caller_.key()->bytes()), "4370fd3474d2e90e8a09a3bd655bf407887c72d9e59125e0adef3212cf29c6e1");
  EXPECT_EQ(gate_.admit(caller_.request().token), caller_.key());
}

TEST_F(PortAdmissionTest, AdmitsARequestOnlyOnceAndNeverTheTokenItself) {
  const PortToken request = answer_challenge();
  ASSERT_EQ(gate_.check(request), Verdict::admit);
  const auto first = gate_.admit(request);
  EXPECT_EQ(gate_.check(request), Verdict::unknown);
  EXPECT_EQ(gate_.check(filled_token(1)), Verdict::unknown);
  EXPECT_EQ(PortGate(filled_token(1), PortProtection::encrypted, random_).check(request), Verdict::unknown);
  EXPECT_NE(gate_.admit(answer_challenge()), first);
}

TEST_F(PortAdmissionTest, TrustsNoReplayedChangedOrUnsignedReply) {
  const PortChallenge old_challenge = gate_.challenge(answer_challenge());
  const PortAnswer old_answer({ConnectService::port, {}}, gate_.admit(caller_.request().token));
  caller_.begin(filled_token(1));
  EXPECT_FALSE(caller_.take_challenge(old_challenge));
  EXPECT_FALSE(caller_.take_challenge({}));
  EXPECT_FALSE(caller_.trusts(old_answer.bytes()));

  const PortAnswer answer({ConnectService::port, {}}, gate_.admit(answer_challenge()));
  EXPECT_TRUE(caller_.trusts(answer.bytes()));
  EXPECT_FALSE(caller_.take_challenge(gate_.challenge(caller_.request().token))) << "one challenge for each attempt";
  EXPECT_FALSE(caller_.trusts(old_answer.bytes()));
  EXPECT_FALSE(caller_.trusts(answer.bytes().first(kConnectDataBytes)));
  for (std::size_t i = 0; i < answer.bytes().size(); ++i) {
    Bytes changed(answer.bytes().begin(), answer.bytes().end());
    changed[i] ^= std::byte{1};
    EXPECT_FALSE(caller_.trusts(changed)) << i;
  }
}

std::unique_ptr<FrameSeal> begun_seal(Role role) {
  auto seal = FrameSeal::make().value();
  seal->begin(Key::from_bytes(filled_token(1)), role);
  return seal;
}

// Empty if it cannot be sealed.
Bytes next_sealed(FrameSeal& seal) {
  const std::string_view payload = "payload";
  Bytes frame(sealed_frame_bytes(payload.size()));
  frame[1] = static_cast<std::byte>(payload.size());
  return seal.seal(frame, kFpduLengthBytes, std::as_bytes(std::span(payload))) ? frame : Bytes{};
}

TEST(FrameSeal, HasTheGoldenBytesAlsoAfterAChangeOfKey) {
  const auto sender = begun_seal(Role::initiator);
  const auto receiver = begun_seal(Role::responder);
  std::vector<std::string> seen;
  for (std::uint64_t i = 0; i <= FrameSeal::kFramesPerKey; ++i) {
    Bytes frame = next_sealed(*sender);
    if (i < 2 || i == FrameSeal::kFramesPerKey) seen.push_back(hex(frame));
    ASSERT_TRUE(receiver->open(frame)) << i;
  }
  EXPECT_EQ(seen, (std::vector<std::string>{"0007673c22a2349d68615b6c9dcfdbdb2b690399e97e16a42f",
                                            "000743dead65c02d4cdbe6a5c83e4247ee501ffb955043196d",
                                            "000728863e451987dbf11317c5188511d4f80d313906acde8a"}));
}

TEST(FrameSeal, OpensNoReflectedFrameAndNothingAfterAFailure) {
  const auto sender = begun_seal(Role::initiator);
  Bytes first = next_sealed(*sender);
  Bytes second = next_sealed(*sender);
  EXPECT_FALSE(begun_seal(Role::initiator)->open(first));
  const auto receiver = begun_seal(Role::responder);
  EXPECT_FALSE(receiver->open(first));
  EXPECT_FALSE(receiver->open(second));
  EXPECT_TRUE(next_sealed(*FrameSeal::make().value()).empty()) << "it has no key";
}

TEST(FrameSeal, SealsNothingInAForkedChild) {
  const auto seal = begun_seal(Role::initiator);
  const pid_t child = ::fork();
  if (child == 0) ::_exit(!next_sealed(*begun_seal(Role::responder)).empty() && next_sealed(*seal).empty() ? 0 : 1);
  int status = -1;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
  EXPECT_FALSE(next_sealed(*seal).empty());
}

TEST(FrameSeal, AWriteWithAnyBitChangedPlacesNothing) {
  const Bytes written(40, std::byte{0x5a});
  const auto own_seal = begun_seal(Role::initiator);
  Stream own(1024);
  own.begin({.regions = {}, .seal = own_seal.get()});
  ASSERT_TRUE(own.post_write(OperationId(1), {7, 0}, {7, 0}, written));
  const auto sent = own.to_send().first(sealed_frame_bytes(kTaggedHeaderBytes + written.size()));

  Stream partner(1024);
  const auto memory_after = [&](std::optional<std::size_t> changed_bit) {
    Bytes memory(written.size());
    const Region region{.stag = 7, .memory = memory, .remote_write = true};
    const auto seal = begun_seal(Role::responder);
    partner.begin({.crc = false, .regions = {&region, 1}, .seal = seal.get()});
    const std::span<std::byte> space = partner.receive_space();
    std::ranges::copy(sent, space.begin());
    if (changed_bit) space[*changed_bit / 8] ^= std::byte{1} << (*changed_bit % 8);
    (void)partner.received(sent.size());
    return memory;
  };
  EXPECT_EQ(memory_after(std::nullopt), written);
  for (std::size_t bit = 0; bit < 8 * sent.size(); ++bit) EXPECT_EQ(memory_after(bit), Bytes(written.size())) << bit;
}

}  // namespace
}  // namespace hapair::ccm::iwarp
