#include "agent/core/arbiter/quorum_lease.h"

#include <algorithm>
#include "agent/core/arbiter/lease.h"

namespace hapair::agent {
namespace {

// Uses the bits of the second and third disk in a mailbox digest (lease.cc), without the flag for three disks.
constexpr unsigned kBits = 21;
constexpr std::uint64_t kMask = (std::uint64_t{1} << kBits) - 1;
constexpr std::uint64_t kThree = std::uint64_t{1} << 63U;

std::uint64_t never_zero(std::uint64_t bits) { return bits == 0 ? 1 : bits; }

}  // namespace

Duration quorum_wait(Duration slack, std::chrono::milliseconds lease_over, std::chrono::milliseconds fed) {
  // Add the drift allowance, because this node times the wait and the owner times the lease.
  const Duration wait = slack + std::max<Duration>(lease_over, fed + slack);
  return wait + wait / kDrift;
}

std::uint64_t quorum_digest(const std::string& what_decides) {
  std::uint64_t hash = 0xcbf29ce484222325ULL;  // FNV-1a
  for (const char c : what_decides) hash = (hash ^ static_cast<std::uint8_t>(c)) * 0x100000001b3ULL;
  return never_zero(hash & kMask) << kBits | never_zero(hash >> kBits & kMask) << 2 * kBits;
}

bool of_quorum(std::uint64_t digest) {
  return (digest & kThree) == 0 && (digest >> kBits & kMask) != 0 && (digest >> 2 * kBits & kMask) != 0 &&
         (digest & kMask) == 0;
}

}  // namespace hapair::agent
