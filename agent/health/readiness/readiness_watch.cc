#include "agent/health/readiness/readiness_watch.h"

#include <algorithm>
#include <numeric>
#include <set>
#include <utility>
#include "agent/base/os/process_table.h"

namespace hapair::agent {
namespace {

constexpr int kMaxRunningChecks = 2;
// A rehearsal starts programs, so only every third check includes it.
constexpr Duration kRehearsalInterval = std::chrono::seconds(50);
constexpr Duration kDiskInterval = std::chrono::seconds(17);
constexpr Duration kSlowSharedCheck = std::chrono::seconds(1);

// LVM's and ZFS's programs read every disk, so they run less often.
Duration check_interval(const std::vector<Need>& needs, bool has_gaps) {
  if (needs.empty()) return has_gaps ? std::chrono::seconds(3) : kRehearsalInterval;
  if (needs.back().kind >= Need::Kind::volume_group) return std::chrono::seconds(has_gaps ? 15 : 50);
  return has_gaps ? std::chrono::seconds(3) : kDiskInterval;
}

}  // namespace

ReadinessWatch::ReadinessWatch(const Clock& clock, ProcessRunner& runner, std::string program,
                               std::function<void()> changed)
    : clock_(clock), runner_(runner), program_(std::move(program)), changed_(std::move(changed)) {}

void ReadinessWatch::configure(const std::vector<PoolConfig>& pools) {
  pools_.resize(pools.size());
  for (PoolIndex i = 0; i < pools.size(); ++i) {
    Pool next{needs_of(pools[i]), rehearsal_input(pools[i])};
    if (next.needs != pools_[i].needs) {
      pools_[i] = std::move(next);
    } else if (std::exchange(pools_[i].resources, next.resources) != next.resources) {
      pools_[i].ask_again();
    }
  }
  poll();
}

// A move or a takeover ends the owner's facts. That needs no check, which would only compete with the start.
void ReadinessWatch::set_reported(PoolIndex index, std::vector<Need> needs, OwnerFacts owners) {
  if (index >= pools_.size()) return;
  Pool& pool = pools_[index];
  if (needs != pool.reported) pool.due = {};
  if (owners != pool.owners && !owners.empty()) pool.ask_again();
  pool.reported = std::move(needs);
  pool.owners = std::move(owners);
}

// The storage may be replaced while the pool is stopped, so only a check of the served pool gives facts.
void ReadinessWatch::set_served(PoolIndex index, bool served) {
  constexpr Duration kTimeToSettle = std::chrono::seconds(10);
  if (index >= pools_.size() || served == (pools_[index].served_since != Instant::max())) return;
  Pool& pool = pools_[index];
  pool.served_since = served ? clock_.now() : Instant::max();
  pool.facts.clear();
  pool.rehearsal_due = {};
  pool.due = std::min(pool.due, clock_.now() + kTimeToSettle);
}

void ReadinessWatch::hurry() {
  for (Pool& pool : pools_) pool.due = {};
  poll();
}

// The most overdue check comes first, and a slow one gives up its place, so that no pool can starve the others.
void ReadinessWatch::poll() {
  constexpr Duration kSlowCheck = std::chrono::seconds(5);
  auto running = std::ranges::count_if(
      pools_, [&](const Pool& pool) { return pool.running && clock_.now() < pool.began + kSlowCheck; });
  std::vector<PoolIndex> order(pools_.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, {}, [this](PoolIndex i) { return pools_[i].due; });
  for (const PoolIndex i : order) {
    if (running >= kMaxRunningChecks) break;
    Pool& pool = pools_[i];
    if (pool.running || clock_.now() < pool.due) continue;
    if (pool.blocked_group != 0 && group_exists(pool.blocked_group)) continue;
    if (pool.can_share(clock_.now()) && awaits_shared_check()) continue;
    pool.in_shared_check = false;
    const bool rehearses = clock_.now() >= pool.rehearsal_due;
    if (rehearses) pool.rehearsal_due = clock_.now() + kRehearsalInterval;
    pool.began = clock_.now();
    pool.due = Instant::max();
    pool.running = runner_.run(readiness_call(program_, pool.all_needs(), rehearses ? pool.resources : "", pool.owners),
                               std::bind_front(&ReadinessWatch::on_result, this, i, rehearses));
    ++running;
  }
}

// The disks come last, so that no other hang is blamed on them.
std::vector<Need> ReadinessWatch::Pool::all_needs() const {
  std::vector<Need> all = reported;
  all.insert(all.end(), needs.begin(), needs.end());
  std::ranges::sort(all);
  return all;
}

bool ReadinessWatch::Pool::can_share(Instant now) const {
  return checked && gaps.empty() && !suspect && !running && due != Instant{} && now < rehearsal_due &&
         check_interval(needs, false) == kDiskInterval;
}

bool ReadinessWatch::awaits_shared_check() {
  const Instant now = clock_.now();
  if (shared_.running) return now < shared_.began + kSlowSharedCheck;
  if (now < shared_.allowed_from || (shared_.blocked_group != 0 && group_exists(shared_.blocked_group))) return false;
  std::set<Need> needs;
  OwnerFacts owners;
  for (Pool& pool : pools_) {
    pool.in_shared_check = pool.can_share(now);
    if (!pool.in_shared_check) continue;
    for (Need& need : pool.all_needs()) needs.insert(std::move(need));
    owners.insert(pool.owners.begin(), pool.owners.end());
  }
  shared_.began = now;
  shared_.running = runner_.run(readiness_call(program_, {needs.begin(), needs.end()}, "", owners),
                                std::bind_front(&ReadinessWatch::on_shared_result, this));
  return true;
}

void ReadinessWatch::on_shared_result(const ProcessResult& result) {
  const bool passed = readiness_in(result).gaps.empty();
  shared_.blocked_group = result.left_behind;
  if (!passed) shared_.allowed_from = clock_.now() + kDiskInterval;
  for (Pool& pool : pools_) {
    if (!std::exchange(pool.in_shared_check, false) || !pool.can_share(clock_.now())) continue;
    pool.due = passed ? std::min(shared_.began + kDiskInterval, pool.rehearsal_due) : clock_.now();
  }
  const std::unique_ptr<RunningProcess> ended = std::move(shared_.running);
  if (!passed) poll();
}

// A new gap must be seen twice, because the partner may be changing the metadata that the check reads. A read that
// cannot be killed is not repeated.
void ReadinessWatch::on_result(PoolIndex index, bool rehearsed, const ProcessResult& result) {
  Pool& pool = pools_[index];
  auto [gaps, facts, rehearsal_passed] = readiness_in(result);
  if (rehearsed && pool.began >= pool.served_since) pool.facts = std::move(facts);
  if (rehearsed && !rehearsal_passed) pool.rehearsal_due = {};
  pool.blocked_group = result.left_behind;
  pool.suspect = !gaps.empty() && pool.gaps.empty() && !pool.suspect && result.end != ProcessResult::End::timed_out;
  // The check's own time counts, so that a slow node does not report later than it must.
  const Duration interval = pool.suspect ? Duration{} : check_interval(pool.needs, !gaps.empty());
  pool.due = std::min(pool.due, std::max(pool.began + interval, clock_.now() + interval / 2));
  if (!pool.suspect) {
    pool.gaps = std::move(gaps);
    pool.checked = true;
  }
  const std::unique_ptr<RunningProcess> ended = std::move(pool.running);
  if (!pool.suspect) poll();
  changed_();
}

std::uint16_t ReadinessWatch::unready() const {
  unsigned bits = 0;
  for (PoolIndex i = 0; i < pools_.size(); ++i)
    bits |= std::ranges::any_of(pools_[i].gaps, &ReadinessGap::blocks) ? 1U << i : 0;
  return static_cast<std::uint16_t>(bits);
}

bool ReadinessWatch::all_checked() const {
  return std::ranges::all_of(pools_, [](const Pool& pool) { return pool.checked || pool.needs.empty(); });
}

}  // namespace hapair::agent
