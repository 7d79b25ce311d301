// Combines reads of the mailbox disks into the check that renews an owner's lease (lease.h). Pure.
//
// Terms. See also ownership_ballot.h.
//   complete look  Reads of both nodes' slots on a majority of the disks. It begins when the oldest of them began.
//
// Invariant: every complete look that begins after the partner's claim was decided shows that claim.
//
// Proof
//   1. When the claim was decided, a majority of the disks held a slot with the vote for it.
//   2. A later look reads a majority, so it reads one of those disks.
//   3. It finds that slot, or a later one of the same writer. The writer may be the owner, which can complete the
//      partner's ballot, so both slots are read.
//   4. A later slot of the same instance has a vote for the same value. That holds across a restart of the writer,
//      which recovers every vote that completed (R1).
//   5. A slot of a later instance states the decision.
//
// A ballot without a vote has decided nothing, so it does not end the lease.
//
// Disk faults. A look does not wait for a failed or slow disk. A disk with a torn slot does not count, nor does a
// reinitialized one until both nodes have written there again (R3). While a node may not be founded, a look needs all
// disks. If the look does not show this node's own decision, it reports `forgotten` and renews nothing.
//
// Not covered: the same cases as in ownership_ballot.h.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

#include "agent/core/arbiter/ownership_ballot.h"
#include "ccm/base/time.h"
#include "ccm/wire/ownership_slot.h"

namespace hapair::agent {

// What a complete look shows, relative to this node's ownership.
enum class ClaimObservation : std::uint8_t {
  none,
  ballot,     // the partner has started a later ballot, but nobody has voted
  voted,      // there is a vote for the partner: it may be decided
  decided,    // the partner owns the pool
  forgotten,  // this node's ownership is missing too: the disks were reinitialized
};
std::string_view text_of(ClaimObservation observed);
constexpr bool renews_lease(ClaimObservation observed) {
  return observed == ClaimObservation::none || observed == ClaimObservation::ballot;
}

struct CompleteRead {
  Instant began;
  ClaimObservation shows = ClaimObservation::none;
};

class OwnershipReader {
 public:
  // `disks`: 1 or 3.
  OwnershipReader(std::size_t disks, ccm::PairSide own) : disks_(disks), own_(own) {}

  // Takes a successful read of `disk` that started at `began`.
  void take(std::size_t disk, Instant began, const DiskObservation& observed);

  // The newest complete look, if any, compared with `mine`, the decision that made this node the owner.
  [[nodiscard]] std::optional<CompleteRead> newest(const ccm::OwnershipDecision& mine) const;

 private:
  struct Seen {
    bool readable = false;  // some read has succeeded; the other fields are from the newest
    Instant began;
    DiskObservation observed;
  };
  [[nodiscard]] ClaimObservation claim_in(const ccm::OwnershipSlot& slot, const ccm::OwnershipDecision& mine) const;

  std::size_t disks_;
  ccm::PairSide own_;
  std::array<Seen, ccm::kMaxOwnershipDisks> seen_{};
  bool own_founded_ = false;  // a disk has shown that this node is founded
  bool partner_founded_ = false;
};

}  // namespace hapair::agent
