#include "agent/core/replication/copy_outdater.h"

#include <chrono>
#include <utility>
#include "agent/core/messages/copy_messages.h"

namespace hapair::agent {
namespace {

constexpr Duration kOutdatePause = std::chrono::seconds(1);

}  // namespace

void CopyOutdater::run(Instant now) {
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    Entry& entry = entries_[i];
    if (!requested(i)) entry.for_request = entry.answered = false;
    if (entry.in_flight || now < entry.not_before || !wanted(i)) continue;
    entry.in_flight = true;
    entry.for_request = requested(i);
    out_.send(OutdateCopy{i});
  }
}

void CopyOutdater::on_done(Instant now, const CopyOutdated& done) {
  Entry& entry = entries_[done.pool];
  entry.in_flight = false;
  entry.answered = entry.for_request && done.problem.empty();
  entry.not_before = now + kOutdatePause;
  if (std::exchange(entry.problem, done.problem) != done.problem || done.problem.empty())
    out_.log(now, done.pool, 0, msg::OutdatingEnded{done.problem});
}

bool CopyOutdater::requested(PoolIndex pool) const {
  const PartnerPool* theirs = view_.partner.pool(pool);
  return theirs != nullptr && theirs->copy.request == CopyRequest::outdate;
}

// A fence in flight may still end the owner, and this copy is then the only one, unless it has no disk.
bool CopyOutdater::wanted(PoolIndex pool) const {
  if (!view_.copies.replicated(pool)) return false;
  const CopySeen& own = view_.copies.own(pool);
  const PoolMachine& machine = view_.pools[pool];
  const bool has_disk = own.state != CopyState::absent;
  if (has_disk ? !machine.idle() || fence_.in_flight() : !machine.idle() && !machine.claims()) return false;
  const PublishedCopy theirs = view_.copies.partners(pool);
  // A partner that was frozen during a takeover still asks, although only this copy has the later writes.
  if (theirs.request == CopyRequest::outdate) return !answered(pool) && own.state != CopyState::sole;
  // The owner writes alone although this copy seems current: an operator has accepted the other one.
  return theirs.state == CopyState::sole && view_.partner.pool(pool)->state == PoolState::serving &&
         is_current(own.state) && !own.linked;
}

void CopyOutdater::add_wakeups(Wakeup& wakeup) const {
  for (PoolIndex i = 0; i < entries_.size(); ++i) {
    if (wanted(i)) wakeup.if_ahead(entries_[i].not_before);
  }
}

}  // namespace hapair::agent
