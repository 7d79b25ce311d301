// Which evidence becomes the stored proof.
#include "agent/core/partner/stored_proof.h"

#include <gtest/gtest.h>

#include <chrono>

namespace hapair::agent {
namespace {

TEST(StoredProofEvidence, CountsOnlyIfItBeganAfterThePartnersReturn) {
  const EngineConfig config{};
  const Instant returned(std::chrono::seconds(100));
  const DownProof late{ProofSource::fence, ProofScope::node, returned + std::chrono::seconds(5)};
  StoredProof proof(config);
  proof.on_return(returned);
  EXPECT_FALSE(proof.take(late, returned - std::chrono::milliseconds(1)));
  EXPECT_FALSE(proof.covers_copies());
  EXPECT_TRUE(proof.take(late, returned));
  EXPECT_TRUE(proof.covers_copies());
}

}  // namespace
}  // namespace hapair::agent
