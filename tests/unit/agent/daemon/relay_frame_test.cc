#include <fmt/core.h>
#include <gtest/gtest.h>

#include "agent/daemon/relay/frame.h"

namespace hapair::agent {
namespace {

ccm::Key relay_key(char filler) {
  return ccm::Key::from_secret(std::as_bytes(std::span(std::string(32, filler).data(), 32)));
}

const RelayFrame kFrame{RelayFrame::Kind::reply, 3, 4, "abc"};

TEST(RelayFrame, HasTheseBytesWhenEncrypted) {
  std::string hex;
  for (const char c : encrypt_frame(kFrame, {1, 2}, relay_key('k'), {std::byte{7}}))
    hex += fmt::format("{:02x}", static_cast<unsigned char>(c));
  EXPECT_EQ(hex.substr(0, 96),
            "48415052454c4159020002000300000003000000000000000400000000000000"
            "07000000000000000000000000000000");
  EXPECT_EQ(hex.substr(96), "afc8746740f90b91385a58b425df81692f7251");
}

TEST(RelayFrame, OpensOnlyUnchangedAndForItsReceiver) {
  const ccm::Key key = relay_key('k');
  const ccm::Key other = relay_key('x');
  const std::string sealed = encrypt_frame(kFrame, {1, 2}, key, {});
  EXPECT_EQ(open_frame(sealed, {1, 2}, key), kFrame);
  EXPECT_FALSE(open_frame(sealed, {2, 1}, key));
  EXPECT_FALSE(open_frame(sealed, {1, 3}, key));
  EXPECT_FALSE(open_frame(sealed, {1, 2}, other));
  for (std::size_t i = 0; i < sealed.size(); ++i) {
    std::string changed = sealed;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    EXPECT_FALSE(open_frame(changed, {1, 2}, key)) << i;
    EXPECT_FALSE(open_frame(sealed.substr(0, i), {1, 2}, key)) << i;
  }
}

}  // namespace
}  // namespace hapair::agent
