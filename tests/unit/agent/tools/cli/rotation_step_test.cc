#include "agent/tools/cli/keys/rotation_step.h"

#include <gtest/gtest.h>

#include <array>

namespace hapair::cli {
namespace {

using ccm::Key;
using ccm::PairKeys;

Key numbered(std::uint8_t number) { return Key::from_bytes(std::array<std::uint8_t, ccm::kKeyBytes>{number}); }

bool accepts(const PairKeys& receiver, const PairKeys& sender) {
  return receiver.current == sender.current || receiver.other == sender.current;
}

TEST(RotationSteps, TheNodesAcceptEachOtherWhereverARotationStopsAndResumes) {
  const PairKeys old{numbered(1), numbered(2), {}};
  for (std::size_t stop = 0; stop <= 6; ++stop) {
    for (const std::size_t resumer : {0U, 1U}) {
      std::array<PairKeys, 2> nodes{old, old};
      const auto run = [&](std::size_t first, std::size_t steps) {
        for (std::size_t i = 0; i < steps; ++i) {
          PairKeys& node = nodes.at((first + i) % 2);
          node = after_step(node, kRotationSteps.at(i / 2), numbered(3)).value();
          EXPECT_TRUE(accepts(nodes[0], nodes[1]) && accepts(nodes[1], nodes[0])) << stop << " " << i;
        }
      };
      run(0, stop);
      run(resumer, 6);
      for (const PairKeys& node : nodes) EXPECT_EQ(node, (PairKeys{numbered(1), numbered(3), {}}));
    }
  }
}

TEST(RotationSteps, AStepOutOfOrderOrForAnotherKeyIsRefused) {
  const PairKeys old{numbered(1), numbered(1), {}};
  const PairKeys accepting = after_step(old, RotationStep::accept, numbered(2)).value();
  const PairKeys switched = after_step(accepting, RotationStep::use, numbered(2)).value();
  EXPECT_FALSE(after_step(old, RotationStep::use, numbered(2)));
  EXPECT_FALSE(after_step(accepting, RotationStep::finish, numbered(2)));
  EXPECT_FALSE(after_step(accepting, RotationStep::use, numbered(3)));
  EXPECT_FALSE(after_step(switched, RotationStep::accept, numbered(3)));
}

}  // namespace
}  // namespace hapair::cli
