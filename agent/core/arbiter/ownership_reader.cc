#include "agent/core/arbiter/ownership_reader.h"

#include <algorithm>
#include <span>

namespace hapair::agent {
namespace {

using State = SlotObservation::State;

// True if the slot was written by the ballot that decided `mine`, or later.
bool shows_what_is(const SlotObservation& slot, const ccm::OwnershipDecision& mine) {
  if (slot.state != State::written) return false;
  const ccm::OwnershipSlot& in = slot.slot;
  return in.decided.instance >= mine.instance || in.instance > mine.instance ||
         (in.instance == mine.instance && in.voted_in > 0 && in.vote == mine.value);
}

}  // namespace

std::string_view text_of(ClaimObservation observed) {
  switch (observed) {
    case ClaimObservation::none:
      return "none";
    case ClaimObservation::ballot:
      return "ballot";
    case ClaimObservation::voted:
      return "voted";
    case ClaimObservation::decided:
      return "decided";
    case ClaimObservation::forgotten:
      return "forgotten";
  }
  return "unknown";
}

void OwnershipReader::take(std::size_t disk, Instant began, const DiskObservation& observed) {
  own_founded_ = own_founded_ || (observed.own.state == State::written && observed.own.slot.founded);
  partner_founded_ = partner_founded_ || (observed.partner.state == State::written && observed.partner.slot.founded);
  if (observed.own.state == State::unreadable || observed.partner.state == State::unreadable) return;
  Seen& seen = seen_.at(disk);
  if (seen.readable && began < seen.began) return;
  seen = {true, began, observed};
}

ClaimObservation OwnershipReader::claim_in(const ccm::OwnershipSlot& slot, const ccm::OwnershipDecision& mine) const {
  const ccm::PairSide partner = ccm::other(own_);
  const bool another = slot.decided.instance > mine.instance ||
                       (slot.decided.instance == mine.instance && slot.decided.value != mine.value);
  if (another && slot.decided.value.owner == partner) return ClaimObservation::decided;
  if (slot.instance <= mine.instance || slot.instance == slot.decided.instance) return ClaimObservation::none;
  if (slot.voted_in > 0) return slot.vote.owner == partner ? ClaimObservation::voted : ClaimObservation::none;
  return slot.ballot > 0 ? ClaimObservation::ballot : ClaimObservation::none;
}

std::optional<CompleteRead> OwnershipReader::newest(const ccm::OwnershipDecision& mine) const {
  std::array<const Seen*, ccm::kMaxOwnershipDisks> counted{};
  std::size_t n = 0;
  std::size_t needed = disks_ / 2 + 1;
  ClaimObservation worst = ClaimObservation::none;
  for (const Seen& seen : std::span(seen_).first(disks_)) {
    if (!seen.readable) continue;
    for (const SlotObservation* slot : {&seen.observed.own, &seen.observed.partner}) {
      if (slot->state == State::written) worst = std::max(worst, claim_in(slot->slot, mine));
    }
    // Rule R3 of ownership_ballot.h.
    const bool own_blank = seen.observed.own.state == State::blank;
    const bool partner_blank = seen.observed.partner.state == State::blank;
    if ((own_blank && own_founded_) || (partner_blank && partner_founded_)) continue;
    if (own_blank || partner_blank) needed = disks_;
    // The newest first.
    std::size_t at = n++;
    for (; at > 0 && counted.at(at - 1)->began < seen.began; --at) counted.at(at) = counted.at(at - 1);
    counted.at(at) = &seen;
  }
  if (n < needed) return std::nullopt;
  const auto newest = std::span(counted).first(n);
  const bool shown = std::ranges::any_of(newest.first(needed), [&](const Seen* seen) {
    return shows_what_is(seen->observed.own, mine) || shows_what_is(seen->observed.partner, mine);
  });
  return CompleteRead{newest[needed - 1]->began,
                      shown || worst >= ClaimObservation::voted ? worst : ClaimObservation::forgotten};
}

}  // namespace hapair::agent
