#include "agent/proof/mailbox/mailbox_arbiter.h"

#include <algorithm>
#include <span>
#include <utility>

#include "agent/core/arbiter/lease.h"

namespace hapair::agent {
namespace {

constexpr int kDeadlinesALease = 8;
constexpr Duration kShortestDeadline = std::chrono::milliseconds(100);
// A ballot accesses each disk about four times.
constexpr int kDeadlinesABallot = 5;
constexpr Duration kBackoff = std::chrono::milliseconds(100);

}  // namespace

Duration disk_deadline(const AgentConfig& config) {
  return std::max(config.lease.duration / kDeadlinesALease, kShortestDeadline);
}

MailboxArbiter::MailboxArbiter(sd_event* loop, const AgentConfig& config, const Parts& parts,
                               std::function<void(const Event&)> step)
    : step_(std::move(step)), pools_(config.pools.size()) {
  const Duration deadline = disk_deadline(config);
  OwnershipDisksSettings settings{.devices = deciding_disks(config.pair),
                                  .of = {config.pair.pair, config.pair.node, config.pair.partner},
                                  .pools = {},
                                  .pair_key = parts.pair_key,
                                  .run_id = parts.run_id,
                                  .disk_deadline = deadline,
                                  .wait_limit = kDeadlinesABallot * deadline,
                                  .backoff = kBackoff,
                                  .lock_folder = config.pair.run_dir};
  for (const PoolConfig& pool : config.pools) settings.pools.push_back(pool.name);
  disks_ = std::make_unique<OwnershipDisks>(
      loop, settings,
      OwnershipDisks::Events{
          .outcome = [this](PoolIndex pool, const BallotOutcome& outcome) { step_(BallotDone{pool, outcome}); },
          .seen = [this] { seen(); }});
}

void MailboxArbiter::run(const RunBallot& command) {
  std::optional<Proposal> proposal = command.proposal;
  if (proposal) random_.fill(std::as_writable_bytes(std::span(&proposal->jitter, 1)));
  disks_->begin(command.pool, proposal);
}

void MailboxArbiter::seen() {
  if (const std::uint64_t mailbox = mailbox_digest(disks_->areas()); mailbox != preconditions_.mailbox) {
    preconditions_.mailbox = mailbox;
    step_(preconditions_);
  }
}

void MailboxArbiter::watchdog_changed(const LeasePreconditions& watchdog) {
  preconditions_.take_watchdog(watchdog);
  step_(preconditions_);
}

void MailboxArbiter::poll() {
  disks_->look(0);
  // Reread all slots, in case a faulty one was repaired. The slots of the partner's pools are otherwise seldom read.
  if (disks_->troubles().empty()) return;
  for (PoolIndex pool = 0; pool < pools_; ++pool) disks_->look(pool);
}

}  // namespace hapair::agent
