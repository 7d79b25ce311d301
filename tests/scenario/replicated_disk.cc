#include "tests/scenario/replicated_disk.h"

#include <fmt/core.h>
#include <algorithm>
#include <utility>
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

// DRBD's ping-int plus its ping-timeout, which is longer than takeover.silence_ms.
constexpr Duration kLinkTimeout = milliseconds(4500);
constexpr Duration kConnectTime = milliseconds(300);
constexpr int kTurnsToRecord = 500;
constexpr Duration kRejoinTime = seconds(16);
constexpr Duration kSourceLag = milliseconds(50);  // the source learns later that a resynchronization has ended

}  // namespace

bool ReplicatedDisk::runs(NodeIndex node) const { return copies_.at(node).up && !world_.paused(node); }

// As hapaird does, a standby without a disk leaves its partner alone.
bool ReplicatedDisk::stays_away(NodeIndex node) const {
  const Copy& copy = copies_.at(node);
  return copy.disk == Disk::diskless && !copy.primary && sole(1 - node) && world_.engine(0) != nullptr &&
         world_.engine(1) != nullptr && world_.engine(node)->pool_report(pool_).partner_copy == agent::CopyState::sole;
}

// Only with a witness can a copy be current for DRBD and still lack writes. hapaird decides that from the partner's
// status.
bool ReplicatedDisk::trusts_partner(NodeIndex node) const {
  if (world_.options().policy.lease_arbiter != agent::LeaseArbiter::mailbox || sole(1 - node)) return true;
  if (world_.engine(node) == nullptr) return false;
  const agent::PoolReport report = world_.engine(node)->pool_report(pool_);
  return is_current(report.partner_copy) && !report.partner_copy_doubted;
}

void ReplicatedDisk::turn() {
  for (const NodeIndex node : {0UL, 1UL}) {
    Copy& copy = copies_.at(node);
    if (connected()) copy.peer_primary = copies_.at(1 - node).primary;
    if (connected() || !runs(node)) copy.heard_at = world_.now();
    if (!runs(node) || copy.session == 0 || connected()) continue;
    if (reachable() || world_.now() - copy.heard_at >= kLinkTimeout) disconnect(node);
  }
  for (const NodeIndex node : {0UL, 1UL}) {
    if (connected() && stays_away(node) && copies_.at(1 - node).primary) disconnect(node);
  }
  if (!reachable()) changed_at_ = world_.now();
  if (connected()) {
    resync();
  } else if (reachable() && world_.now() - changed_at_ >= kConnectTime) {
    connect();
  }
  for (const NodeIndex node : {0UL, 1UL}) {
    const bool can_record = copies_.at(node).primary && world_.in_touch() && world_.rail_works();
    int& turns = turns_to_record_.at(node);
    turns = copies_.at(1 - node).disk != Disk::diskless && current(1 - node) ? 0 : turns + (can_record ? 1 : 0);
    follow_peer_disk(node);
    check_only_copy(node);
    if (runs(node) && copies_.at(node).primary && world_.has_all(node, pool_) && !blocks_io(node)) write(node);
  }
}

void ReplicatedDisk::follow_peer_disk(NodeIndex node) {
  Copy& copy = copies_.at(node);
  if (connected()) copy.peer_was_current = current(1 - node);
  if (copy.peer_outdated && current(node)) copy.peer_was_current = false;
}

void ReplicatedDisk::connect() {
  if (copies_[0].diverged || copies_[1].diverged || (copies_[0].primary && copies_[1].primary)) return;
  // As hapaird does, a node without data connects only to a current copy.
  for (const NodeIndex node : {0UL, 1UL}) {
    if (copies_.at(node).disk < Disk::outdated && (!current(1 - node) || !trusts_partner(node))) return;
    // With the default rr-conflict, DRBD drops a connection that would make a primary the target of a resync.
    if (copies_.at(node).primary && current(node) && sole(1 - node)) return;
    if (copies_.at(node).disk == Disk::diskless && (sole(1 - node) || world_.now() - changed_at_ < kRejoinTime)) return;
  }
  changed_at_ = world_.now();
  ++serial_;
  for (const NodeIndex node : {0UL, 1UL}) {
    Copy& copy = copies_.at(node);
    const Copy& peer = copies_.at(1 - node);
    // A crashed primary sends its recently written extents to a partner that has not taken over.
    const bool gets_extents = peer.crashed && peer.disk > Disk::outdated && !copy.crashed && !copy.primary &&
                              !copy.peer_outdated && copy.data == peer.data;
    if (copy.disk >= Disk::outdated && peer.disk >= Disk::outdated && (copy.data < peer.data || gets_extents))
      copy.disk = Disk::inconsistent;
  }
  for (Copy& copy : copies_) {
    if (copy.disk >= Disk::outdated) copy.disk = Disk::up_to_date;
    copy.session = serial_;
    copy.heard_at = world_.now();
    ++copy.connections;
    copy.hold = 0;
    copy.frozen = copy.crashed = false;
  }
  for (const NodeIndex node : {0UL, 1UL})
    copies_.at(node).peer_outdated = current(node) && copies_.at(1 - node).disk == Disk::inconsistent;
}

void ReplicatedDisk::disconnect(NodeIndex node) {
  Copy& copy = copies_.at(node);
  changed_at_ = world_.now();
  copy.session = 0;
  // Without a disk, there is no fencing policy, and requests fail.
  if (!copy.primary || copy.disk == Disk::diskless || (current(node) && copy.peer_outdated)) return;
  copy.frozen = true;
  copy.hold = ++serial_;
}

void ReplicatedDisk::resync() {
  for (const NodeIndex node : {0UL, 1UL}) {
    Copy& target = copies_.at(node);
    Copy& source = copies_.at(1 - node);
    if (target.disk == Disk::inconsistent && current(1 - node) && world_.now() - changed_at_ >= resync_time_) {
      target.disk = Disk::up_to_date;
      target.data = source.data;
      changed_at_ = world_.now();
    }
    if (current(node) && world_.now() - changed_at_ >= kSourceLag) source.peer_outdated = false;
  }
}

bool ReplicatedDisk::blocks_io(NodeIndex node) const {
  const Copy& copy = copies_.at(node);
  return copy.primary && (copy.frozen || (copy.session != 0 && !connected()));
}

void ReplicatedDisk::check_data(NodeIndex node, const Copy& source, const char* action) {
  if (source.data == acknowledged_ || world_.fence_lied() || !world_.violations().empty()) return;
  world_.violation(fmt::format("{} {} a stale copy of {}: it has write {} of {}\n{}", world_.name(node), action,
                               world_.plan(pool_).name.view(), source.data, acknowledged_, world_.describe()));
}

void ReplicatedDisk::check_accept(NodeIndex node) {
  if (turns_to_record_.at(node) < kTurnsToRecord || !world_.violations().empty()) return;
  world_.violation(fmt::format("the copy of {} on {} has every write, but needs drbd accept\n{}",
                               world_.plan(pool_).name.view(), world_.name(node), world_.describe()));
}

void ReplicatedDisk::check_only_copy(NodeIndex node) {
  const Copy& copy = copies_.at(node);
  const Copy& peer = copies_.at(1 - node);
  bool& provable = provable_.at(node);
  provable = (provable || in_sync()) && world_.engine(1 - node) != nullptr && copy.disk >= Disk::consistent &&
             !(peer.peer_outdated && current(1 - node));
  const bool due = provable && copy.up && copy.disk == Disk::consistent && peer.disk < Disk::consistent &&
                   world_.in_touch() && world_.rail_works() && world_.engine(node) != nullptr &&
                   !world_.engine(node)->pool_report(pool_).copy_eligible;
  turns_to_prove_.at(node) = due ? turns_to_prove_.at(node) + 1 : 0;
  if (turns_to_prove_.at(node) < kTurnsToRecord || !world_.violations().empty()) return;
  world_.violation(fmt::format("{} knows that the copy of {} on {} has every write, but it may not be served\n{}",
                               world_.name(1 - node), world_.plan(pool_).name.view(), world_.name(node),
                               world_.describe()));
}

void ReplicatedDisk::write(NodeIndex node) {
  Copy& copy = copies_.at(node);
  Copy& peer = copies_.at(1 - node);
  const bool mirrored = connected() && current(1 - node);
  if (!current(node) && !mirrored) return;
  check_data(node, current(node) ? copy : peer, "writes to");
  ++acknowledged_;
  if (current(node)) copy.data = acknowledged_;
  if (mirrored) peer.data = acknowledged_;
}

void ReplicatedDisk::bring_up(NodeIndex node) {
  Copy& copy = copies_.at(node);
  copy.peer_was_current = provable_.at(1 - node) = false;
  if (std::exchange(copy.up, true)) return;
  if (copy.disk == Disk::consistent && copy.peer_outdated) copy.disk = Disk::up_to_date;
}

// A secondary that leaves a connected primary outdates itself.
void ReplicatedDisk::shut_down(NodeIndex node) {
  Copy& peer = copies_.at(1 - node);
  if (!connected() || copies_.at(node).primary) return;
  if (peer.primary && current(1 - node)) {
    if (current(node)) copies_.at(node).disk = Disk::outdated;
    peer.peer_outdated = true;
  }
  copies_.at(node).up = false;
  for (const NodeIndex each : {0UL, 1UL}) disconnect(each);
}

void ReplicatedDisk::on_power_off(NodeIndex node) {
  Copy& copy = copies_.at(node);
  copy = {.disk = current(node) ? Disk::consistent : copy.disk,
          .peer_outdated = copy.peer_outdated,
          .diverged = copy.diverged,
          .crashed = copy.crashed || copy.primary,
          .data = copy.data,
          .failed_as = copy.failed_as,
          .heard_at = {}};
}

std::optional<bool> ReplicatedDisk::promote(NodeIndex node) {
  Copy& copy = copies_.at(node);
  if (copy.primary) return true;
  const bool usable = current(node) || (copy.disk == Disk::consistent && copy.session == 0);
  if (!usable || std::exchange(copy.promotion_refused, false) || (connected() && copies_.at(1 - node).primary))
    return false;
  if (copy.session != 0 && !connected()) return std::nullopt;
  if (copy.session == 0 && !copy.peer_outdated) {
    if (copy.hold == 0) copy.hold = ++serial_;
    return std::nullopt;
  }
  check_data(node, copy, "starts");
  copy.primary = true;
  return true;
}

void ReplicatedDisk::demote(NodeIndex node) {
  Copy& copy = copies_.at(node);
  copy.primary = copy.frozen = copy.promotion_refused = false;
  copy.hold = 0;
}

bool ReplicatedDisk::outdate(NodeIndex node) {
  Copy& copy = copies_.at(node);
  if (copy.primary) return false;
  drop_link(node);
  if (copy.disk > Disk::outdated) copy.disk = Disk::outdated;
  if (copy.disk != Disk::diskless) copy.peer_outdated = false;
  return true;
}

void ReplicatedDisk::drop_link(NodeIndex node) {
  if (copies_.at(node).session != 0) disconnect(node);
}

void ReplicatedDisk::answer(NodeIndex node, const agent::AnswerHold& answer) {
  Copy& copy = copies_.at(node);
  if (copy.hold != answer.hold) return;
  copy.hold = 0;
  copy.promotion_refused = answer.answer == agent::HoldAnswer::refused && !copy.primary;
  if (answer.answer == agent::HoldAnswer::refused) return;
  const Copy& peer = copies_.at(1 - node);
  const agent::Engine* partner = world_.engine(1 - node);
  // A hapaird that is not running, or runs late, finds its lease expired before it acts. One that is bound by its node
  // lease asks the witness before it writes, which check_data() verifies.
  const bool bound = world_.disk(1 - node) && world_.disk(1 - node)->pair.bound;
  const bool expired =
      world_.engine(node)->config().has_witness() &&
      (bound || partner == nullptr || !world_.sound(1 - node) || !partner->pool_report(pool_).copy_eligible);
  if (((current(1 - node) && !expired) || (peer.disk == Disk::consistent && peer.peer_outdated)) &&
      !world_.fence_lied()) {
    world_.violation(fmt::format("{} writes to {} alone, although its partner's copy can be served\n{}",
                                 world_.name(node), world_.plan(pool_).name.view(), world_.describe()));
  }
  if (copy.disk == Disk::consistent) copy.disk = Disk::up_to_date;
  copy.peer_outdated = true;
  copy.frozen = false;
}

void ReplicatedDisk::fail_disk(NodeIndex node) {
  const bool alone = sole(node) && copies_.at(node).session == 0 && copies_.at(node).primary;
  if (in_sync() || alone || (sole(1 - node) && copies_.at(node).up && !current(node))) lose_disk(node);
}

void ReplicatedDisk::lose_disk(NodeIndex node) {
  Copy& copy = copies_.at(node);
  if (copy.disk != Disk::diskless) copy.failed_as = std::min(copy.disk, Disk::consistent);
  copy.disk = Disk::diskless;
}

void ReplicatedDisk::return_disk(NodeIndex node) {
  Copy& copy = copies_.at(node);
  if (copy.disk != Disk::diskless || copy.session != 0) return;
  copy.disk = copy.up && copy.failed_as == Disk::consistent && copy.peer_outdated ? Disk::up_to_date : copy.failed_as;
}

void ReplicatedDisk::replace_disk(NodeIndex node) {
  if (copies_.at(node).disk != Disk::diskless) return;
  if (!complete(1 - node) && copies_.at(node).data == acknowledged_ && copies_.at(node).failed_as == Disk::consistent)
    return return_disk(node);
  copies_.at(node).peer_outdated = false;
  copies_.at(node).disk = Disk::inconsistent;
  if (connected()) copies_.at(1 - node).peer_outdated = true;
  changed_at_ = world_.now();
}

void ReplicatedDisk::accept(NodeIndex node) {
  Copy& copy = copies_.at(node);
  if (!copy.up || copy.session != 0 || copy.disk == Disk::diskless) return;
  copy.disk = Disk::up_to_date;
  copy.peer_outdated = true;
  copy.peer_was_current = false;
  copies_.at(1 - node).diverged = copies_.at(1 - node).data > copy.data;
  acknowledged_ = copy.data;
}

void ReplicatedDisk::discard(NodeIndex node) {
  Copy& copy = copies_.at(node);
  copy.disk = Disk::inconsistent;
  copy.diverged = copy.peer_outdated = false;
}

// DRBD records a partner's failed disk only after hapaird has dropped the link of a served pool. If the good copy's
// node goes down before that, only an operator knows which copy is good.
void ReplicatedDisk::repair() {
  resync_time_ = std::min<Duration>(resync_time_, seconds(8));
  link_up_ = true;
  for (const NodeIndex node : {0UL, 1UL}) {
    Copy& other = copies_.at(1 - node);
    replace_disk(node);
    if (copies_.at(node).disk != Disk::inconsistent || other.peer_outdated) continue;
    if (!other.up || other.disk != Disk::up_to_date) check_accept(1 - node);
    check_data(1 - node, other, "is left with");
    other.peer_outdated = true;
    other.disk = other.up ? Disk::up_to_date : Disk::consistent;
    other.frozen = false;
    other.hold = 0;
  }
}

bool ReplicatedDisk::sole(NodeIndex node) const {
  const Copy& copy = copies_.at(node);
  return current(node) && (copy.peer_outdated || (copy.session != 0 && copies_.at(1 - node).disk == Disk::diskless));
}

bool ReplicatedDisk::in_sync() const { return connected() && current(0) && current(1) && !sole(0) && !sole(1); }

agent::CopySeen ReplicatedDisk::seen(NodeIndex node) const {
  using agent::CopyState;
  const Copy& copy = copies_.at(node);
  const CopyState state = sole(node)                      ? CopyState::sole
                          : current(node)                 ? CopyState::current
                          : copy.disk == Disk::consistent ? CopyState::unknown
                          : copy.disk == Disk::diskless   ? CopyState::absent
                                                          : CopyState::stale;
  return {.pool = pool_,
          .state = state,
          .linked = copy.session != 0,
          .connections = copy.connections,
          .hold = copy.hold,
          .in_use = copy.primary,
          .partner_uses = copy.session != 0 && copy.peer_primary,
          .partner_complete = copy.peer_was_current && copy.disk < Disk::consistent};
}

}  // namespace hapair::world
