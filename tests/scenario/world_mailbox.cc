// The mailbox disks of the world, and the watchdog of each node: what leases rest on.
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "agent/core/arbiter/lease.h"
#include "tests/scenario/world.h"

namespace hapair::world {
namespace {

using agent::DiskRequest;
using agent::SlotObservation;

constexpr agent::PoolIndex kNodeSlot = kAllPools;
constexpr Duration kRequestTime = milliseconds(2);
constexpr Duration kDiskDeadline = milliseconds(400);
constexpr int kLatestWriteMs = 3000;  // after its deadline
constexpr Duration kPatience = milliseconds(1500);
constexpr Duration kBackoff = milliseconds(40);

}  // namespace

std::unique_ptr<World::Mailbox> World::mailbox_of(NodeIndex index, std::uint64_t life) const {
  auto mailbox = std::make_unique<Mailbox>();
  const ccm::PairSide own = index == 0 ? ccm::PairSide::lower : ccm::PairSide::upper;
  for (std::size_t pool = 0; pool <= kNodeSlot; ++pool) {
    mailbox->ballots.emplace_back(agent::BallotSettings{
        .own = own, .disks = options_.mailbox_disks, .run_id = life, .wait_limit = kPatience, .backoff = kBackoff});
  }
  return mailbox;
}

void World::run_ballot(NodeIndex index, const agent::RunBallot& run) {
  const agent::PoolIndex slot = run.pool == engine(index)->config().node_slot() ? kNodeSlot : run.pool;
  agent::OwnershipBallot& ballot = nodes_[index].agent->mailbox->ballots[slot];
  if (ballot.busy()) {
    violation(fmt::format("{} begins a ballot while one is out", name(index)));
    return;
  }
  auto proposal = run.proposal;
  if (proposal) proposal->jitter = random_();
  if (proposal && run.pool < replicated_disks_.size() && !replicated_disks_[run.pool].in_sync())
    nodes_[index].balloted_alone.at(run.pool) = true;
  carry_ballot(index, slot, ballot.begin(now_, proposal));
}

void World::carry_ballot(NodeIndex index, agent::PoolIndex pool, const agent::BallotOutput& out) {
  for (std::size_t disk = 0; disk < options_.mailbox_disks; ++disk) {
    if (out.requests.at(disk) == DiskRequest::none) continue;
    request_of_ballot(index, pool, disk, out.requests.at(disk), out.round, out.slot);
  }
  const auto due = nodes_[index].agent->mailbox->ballots[pool].next_wake();
  if (due) {
    schedule(std::max(*due - now_, Duration{}), Scope::agent, index, [this, index, pool, at = *due] {
      agent::OwnershipBallot& ballot = nodes_[index].agent->mailbox->ballots[pool];
      if (ballot.next_wake() == at) carry_ballot(index, pool, ballot.tick(now_));
    });
  }
  if (!out.outcome) return;
  schedule(Duration{}, Scope::agent, index, [this, index, pool, outcome = *out.outcome] {
    step(index, agent::BallotDone{pool == kNodeSlot ? engine(index)->config().node_slot() : pool, outcome});
  });
}

// Requests of one node at one disk come to pass one after the other, also those of an agent that was killed meanwhile:
// the next one of that node waits for the disk's lock.
Duration World::disk_time(NodeIndex index, std::size_t disk) {
  Instant& free_at = nodes_[index].mailbox_free_at.at(disk);
  free_at = std::max(free_at, now_) + vary(kRequestTime);
  return free_at - now_;
}

bool World::disk_answers(NodeIndex index, std::size_t disk) const {
  return !disks_.at(disk).lost && !nodes_[index].mailbox_lost.at(disk);
}

// A write that was given up is still under way there: until it has come to pass the disk is silent, and whatever else
// is asked of it fails (agent/proof/mailbox/ownership_disk.h).
bool World::disk_stalls(NodeIndex index, std::size_t disk) const {
  return nodes_[index].mailbox_free_at.at(disk) > now_ + kDiskDeadline;
}

World::WriteEnd World::end_of_write() {
  if (bad_writes_ == 0 || std::uniform_int_distribution<int>(0, 99)(of_writes_) >= bad_writes_) return WriteEnd::done;
  fault();
  return of_writes_() % 2 == 0 ? WriteEnd::late : WriteEnd::torn;
}

void World::write_late(NodeIndex index, agent::PoolIndex pool, std::size_t disk, const ccm::OwnershipSlot& slot) {
  const Duration begins = disk_time(index, disk);
  const Duration lasts =
      kDiskDeadline + milliseconds(std::uniform_int_distribution<int>(1, kLatestWriteMs)(of_writes_));
  nodes_[index].mailbox_free_at.at(disk) += lasts;
  const auto put = [this, index, pool, disk](const SlotObservation& what) {
    if (disk_answers(index, disk)) disks_.at(disk).slots.at(index)[pool] = what;
  };
  if (of_writes_() % 2 == 0)
    schedule(begins, Scope::node, index, [put] { put({SlotObservation::State::unreadable, {}}); });
  schedule(begins + lasts, Scope::node, index, [put, slot] { put({SlotObservation::State::written, slot}); });
}

void World::request_of_ballot(NodeIndex index, agent::PoolIndex pool, std::size_t disk, DiskRequest request,
                              std::uint64_t round, const ccm::OwnershipSlot& slot) {
  const bool answers = disk_answers(index, disk) && !disk_stalls(index, disk);
  const WriteEnd end = answers && request == DiskRequest::write ? end_of_write() : WriteEnd::done;
  const bool half = end == WriteEnd::torn && of_writes_() % 2 == 0;
  if (end == WriteEnd::late) write_late(index, pool, disk, slot);
  const Duration time = answers && end != WriteEnd::late ? disk_time(index, disk) : kDiskDeadline;
  const std::uint64_t life = nodes_[index].agent_life;
  schedule(time, Scope::node, index, [this, index, pool, disk, request, round, slot, answers, end, half, life] {
    const bool there = answers && end != WriteEnd::late && disk_answers(index, disk);
    const bool works = there && end == WriteEnd::done;
    if (there && request == DiskRequest::write && (works || half)) {
      disks_.at(disk).slots.at(index)[pool] = works ? SlotObservation{SlotObservation::State::written, slot}
                                                    : SlotObservation{SlotObservation::State::unreadable, {}};
    }
    if (nodes_[index].agent_life != life) return;
    const agent::DiskObservation sight = sight_of(index, pool, disk);
    schedule(Duration{}, Scope::agent, index, [this, index, pool, disk, request, round, works, sight] {
      agent::OwnershipBallot& ballot = nodes_[index].agent->mailbox->ballots[pool];
      carry_ballot(index, pool,
                   !works                          ? ballot.failed(disk, round)
                   : request == DiskRequest::write ? ballot.wrote(disk, round)
                                                   : ballot.read(disk, round, sight));
    });
  });
}

agent::DiskObservation World::sight_of(NodeIndex index, agent::PoolIndex pool, std::size_t disk) const {
  const auto sight = [&](NodeIndex writer) {
    const auto& slots = disks_.at(disk).slots.at(writer);
    const auto slot = slots.find(pool);
    return slot == slots.end() ? SlotObservation{SlotObservation::State::blank, {}} : slot->second;
  };
  return {sight(index), sight(1 - index)};
}

// With each beat of the CCM, as ccmd does: it takes what its client has asked for, and feeds before that time only.
void World::feed_watchdog(NodeIndex index) {
  Node& node = nodes_[index];
  const bool for_mailbox = options_.mailbox_disks > 0 && options_.mailbox_has_watchdog;
  const bool has_watchdog = for_mailbox || options_.corosync || options_.watchdog || options_.dead_watchdog;
  if ((!has_watchdog && !options_.gate) || node.starved) return;
  if (node.agent && node.agent->fed_until && node.ccm->slot && node.ccm->slot->state == ccm::ClientState::registered) {
    node.fed_until = node.agent->fed_until->until;
  }
  if (!node.fed_until || now_ < *node.fed_until) {
    node.fed_at = now_;
    if (has_watchdog && !options_.dead_watchdog && !std::exchange(node.watchdog_runs, true)) watch_watchdog(index);
  }
  if (!node.agent || node.agent_hung || !node.ccm->slot || node.ccm->slot->state != ccm::ClientState::registered) {
    return;
  }
  Agent& own = *node.agent;
  own.areas.resize(options_.mailbox_disks);
  for (std::size_t disk = 0; disk < own.areas.size(); ++disk) {
    if (disk_answers(index, disk) && !disk_stalls(index, disk) && !own.areas[disk])
      own.areas[disk] = ccm::DiskAreaId{mailbox_area_};
  }
  const std::uint64_t of_corosync = own.knows_corosync ? agent::quorum_digest("the world's") : 0;
  const agent::LeasePreconditions ground{
      .watchdog = has_watchdog,
      .tested = has_watchdog && !options_.dead_watchdog && node.watchdog_tested.value_or(options_.watchdog_tested),
      .bound = options_.watchdog_time * 2 + seconds(1),
      .fed_until = node.fed_until,
      .mailbox = options_.corosync ? of_corosync : agent::mailbox_digest(own.areas)};
  if (own.told_ground && own.told_ground->fed_until == ground.fed_until && own.told_ground->watchdog == has_watchdog &&
      own.told_ground->tested == ground.tested && own.told_ground->mailbox == ground.mailbox)
    return;
  own.told_ground = ground;
  step(index, ground);
}

// The device: it stands still for nothing, and starts with the first feed.
void World::watch_watchdog(NodeIndex index) {
  const std::uint64_t life = nodes_[index].power_life;
  const Duration left = nodes_[index].fed_at + options_.watchdog_time - now_;
  schedule(left, Scope::world, index, [this, index, life] {
    Node& node = nodes_[index];
    if (!node.powered || node.power_life != life) return;
    if (now_ - node.fed_at < options_.watchdog_time) return watch_watchdog(index);
    fault();
    told_.push_back({index, agent::Record{.when = now_,
                                          .severity = agent::Severity::error,
                                          .kind = "watchdog",
                                          .pool = {},
                                          .decision = 0,
                                          .text = fmt::format("(the watchdog resets {})", name(index)),
                                          .fields = {}}});
    reset(index);
  });
}

void World::set_mailbox(NodeIndex node, std::size_t disk, bool works) {
  if (disk >= options_.mailbox_disks) return;
  nodes_[node].mailbox_lost.at(disk) = !works;
  if (!works) fault();
}

void World::replace_mailbox() {
  for (MailboxDisk& disk : disks_) disk.slots = {};
  ++mailbox_area_;
  history_.on_record_lost();
  fault();
}

void World::set_bad_writes(int per_cent) { bad_writes_ = per_cent; }

void World::set_mailbox_disk(std::size_t disk, bool works) {
  if (disk >= options_.mailbox_disks) return;
  disks_.at(disk).lost = !works;
  if (works) disks_.at(disk).replays = {};
  if (!works) fault();
}

}  // namespace hapair::world
