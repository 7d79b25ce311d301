// Decides the owner of one pool over one or three mailbox disks, without messages between the nodes: Disk Paxos (Gafni
// and Lamport, 2002). Pure: each call returns the disk requests for the caller to carry out.
//
// Terms
//   slot      A node's record on one disk (ccm/wire/ownership_slot.h). A node writes its own and reads both.
//   instance  Decides one value {epoch, owner}. A node starts instance i only when it knows the decision of i-1.
//   round     On each disk, the node writes its slot and then reads both. It is complete on a majority of disks.
//   ballot    Two rounds. In `preparing` the slot announces ballot b. In `voting` it votes for a value in b. The value
//             is decided when voting completes.
//   founded   A node that has written its slot to all disks once, before its first ballot.
//
// Invariant: an instance decides at most one value.
//
// Rules
//   R1. After each start, a node reads its own slots on a majority before it uses a ballot number.
//   R2. A disk counts in a round only if the node reads back the slot that it wrote.
//   R3. A disk with a blank slot of a founded node has been reinitialized, and does not count until that node writes
//       there again. A node writes in each of its rounds, and after begin() without a proposal. If no disk shows that a
//       node is founded, a round in which its slot is blank needs all disks.
//   R4. A proposer votes for the value with the highest ballot in either slot. If there is no vote, it proposes its own
//       value, above every epoch that it has seen.
//   R5. A proposer that reads a higher ballot has lost. One that reads the decision, or a later instance, moves on.
//   R6. A node has at most one request in flight on each disk, and the caller holds the disk's lock until it ends. So a
//       late write cannot overtake a later one, even across a restart.
//
// Proof. Let b be the lowest ballot whose voting completed, for value v, by node P. Let c > b be the next ballot of the
// instance with a vote.
//   1. If c is P's, P knows its vote for v from memory or by R1, and repeats it (R4).
//   2. If c is the partner Q's, Q prepared c on a majority. That includes a disk d that counted in P's voting.
//   3. If Q had read d before P wrote there, Q's write of c would precede P's read of d, and P would have lost (R5).
//   4. So Q read P's vote for v, which is the highest, and repeats it (R4).
//   5. By induction, every later ballot votes for v.
//
// Disk faults. A failed or slow disk does not count, nor does a torn slot, whose MAC is invalid. Progress needs a
// majority; safety does not. Step 2 needs a disk d that has kept both slots. If the partner is founded, a reinitialized
// disk is blank and does not count (R3), and a disk that is reinitialized after it counted is found blank by the other
// round. Otherwise all disks were read, and those that are intact are still a majority.
//
// Not covered
//   - A majority of disks is reinitialized before both nodes have written there again. With one disk, that is any
//     reinitialization.
//   - A disk returns to an older state that is not blank, for example from a backup.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "ccm/base/time.h"
#include "ccm/wire/ownership_slot.h"

namespace hapair::agent {

// What a read found in one slot.
struct SlotObservation {
  enum class State : std::uint8_t {
    unreadable,  // torn, or with another key, pair, version or position
    blank,
    written,
  };
  State state = State::unreadable;
  ccm::OwnershipSlot slot{};  // if `written`
};
// Both nodes' slots for a pool on one disk.
struct DiskObservation {
  SlotObservation own;
  SlotObservation partner;
};

struct BallotSettings {
  ccm::PairSide own = ccm::PairSide::none;
  std::size_t disks = 0;     // 1 or 3
  std::uint64_t run_id = 0;  // random for each run of this program; never 0
  Duration wait_limit{};     // after this time, a proposal ends with no_majority
  Duration backoff{};        // the mean wait after the first lost ballot; it grows with further losses
};

struct Proposal {
  Epoch epoch;  // a minimum: the proposal is above every epoch that was seen
  ccm::PairSide owner = ccm::PairSide::none;
  // The instance on whose decision this proposal is based. If a later one was decided, the outcome is `overtaken`. If
  // empty, the proposal is unconditional.
  std::optional<std::uint64_t> rests_on = std::nullopt;
  std::uint64_t jitter = 0;  // random, so that the two nodes back off for different times
};

struct BallotOutcome {
  enum class Kind : std::uint8_t {
    decided,      // the proposal was decided; `decided` has its epoch
    known,        // the outcome of begin() without a proposal: see `decided` and `vote`
    overtaken,    // another value was decided: see `decided`
    lost,         // the partner has a higher ballot; begin again after `wait`, if at all
    no_majority,  // too few disks answered with intact slots
    unfounded,    // this node's first ballot needs all disks (R3), and one did not answer
  };
  Kind kind = Kind::no_majority;
  ccm::OwnershipDecision decided;           // the newest that this node knows
  std::optional<ccm::OwnershipValue> vote;  // in the instance after `decided`; it may have been decided
  Duration wait{};
};
std::string_view text_of(BallotOutcome::Kind kind);

enum class DiskRequest : std::uint8_t { none, write, read };
struct BallotOutput {
  std::array<DiskRequest, ccm::kMaxOwnershipDisks> requests{};  // the caller reports the end of each with `round`
  std::uint64_t round = 0;
  ccm::OwnershipSlot slot;  // the content of the writes
  std::optional<BallotOutcome> outcome;
};

class OwnershipBallot {
 public:
  explicit OwnershipBallot(const BallotSettings& settings);

  // Starts a proposal. Without one, only learns what is decided. Not while busy().
  BallotOutput begin(Instant now, const std::optional<Proposal>& proposal);
  // Report the end of the request to `disk` in `round`. A request that the caller reports as failed may still be in
  // flight; until it ends, the caller fails every further request to that disk.
  BallotOutput wrote(std::size_t disk, std::uint64_t round);
  BallotOutput read(std::size_t disk, std::uint64_t round, const DiskObservation& observed);
  BallotOutput failed(std::size_t disk, std::uint64_t round);
  // Call at next_wake(); extra calls are harmless.
  BallotOutput tick(Instant now);
  [[nodiscard]] std::optional<Instant> next_wake() const;

  // True from begin() to its outcome. One more write follows, which publishes the decision.
  [[nodiscard]] bool busy() const { return phase_ != Phase::idle && phase_ != Phase::telling; }
  [[nodiscard]] const ccm::OwnershipDecision& decided() const { return decided_; }

 private:
  friend struct OwnershipBallotInspector;  // tests

  enum class Phase : std::uint8_t {
    idle,
    reading,   // reads both slots and writes nothing (phase 0)
    founding,  // writes the initial slot to every disk
    preparing,
    voting,
    telling,  // publishes the decision; nothing waits for it
  };
  struct Disk {
    enum class State : std::uint8_t { open, done, failed };
    std::uint64_t asked = 0;  // the round of the request in flight; 0 if none
    State state = State::open;
    bool own_blank = false;
    bool partner_blank = false;
  };
  struct Vote {
    std::uint64_t ballot = 0;
    ccm::OwnershipValue value;
  };

  void begin_round(Phase phase, BallotOutput& out);
  void ask(std::size_t disk, BallotOutput& out);
  bool answers_this_round(std::size_t disk, std::uint64_t round, BallotOutput& out);
  void note(const DiskObservation& observed);
  void note_decision(const ccm::OwnershipDecision& decision);
  void read_at_start(Disk& disk, const DiskObservation& observed);
  void read_in_ballot(Disk& disk, const DiskObservation& observed, BallotOutput& out);
  void advance(BallotOutput& out);
  void recover(BallotOutput& out);
  void go_on(BallotOutput& out);
  void begin_ballot(BallotOutput& out);
  void vote(BallotOutput& out);
  void settle(bool by_this_node, BallotOutput& out);
  void lose(BallotOutput& out);
  void end(BallotOutcome::Kind kind, BallotOutput& out);
  void give_up(BallotOutput& out);
  void take_decision_along();
  BallotOutput finish(BallotOutput out) const;

  [[nodiscard]] std::size_t majority() const { return settings_.disks / 2 + 1; }
  [[nodiscard]] std::size_t count(Disk::State state) const;
  [[nodiscard]] bool remembers(const Disk& disk) const;
  [[nodiscard]] std::size_t counted() const;
  [[nodiscard]] std::size_t needed() const;
  [[nodiscard]] bool lost_to_partner() const;
  [[nodiscard]] bool fulfilled(bool by_this_node) const;

  BallotSettings settings_;
  Phase phase_ = Phase::idle;
  std::uint64_t round_ = 0;  // also the sequence number of the slots that it writes
  std::array<Disk, ccm::kMaxOwnershipDisks> disks_{};
  std::optional<Proposal> proposal_;
  std::optional<ccm::OwnershipValue> put_up_;  // the value that this proposal introduced
  Instant deadline_;
  int losses_ = 0;  // consecutive lost ballots

  bool recovered_ = false;  // R1 is satisfied, and this node is founded
  bool saw_founded_ = false;
  ccm::OwnershipSlot own_;  // what this node writes; during recovery, what its slots contained
  ccm::OwnershipDecision decided_;
  Epoch highest_epoch_;           // the highest epoch ever seen
  bool partner_founded_ = false;  // a disk has shown that the partner is founded
  std::uint64_t partner_instance_ = 0;
  std::uint64_t partner_ballot_ = 0;  // the highest seen, in that instance
  Vote partner_vote_;                 // the highest seen, in that instance
};

}  // namespace hapair::agent
