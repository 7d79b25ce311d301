#include "agent/health/readiness/readiness_watch.h"

#include <algorithm>
#include <utility>
#include "agent/base/os/process_table.h"

namespace hapair::agent {
namespace {

constexpr int kMaxRunningChecks = 2;

// LVM's and ZFS's programs read every disk, so they run less often.
Duration check_interval(const std::vector<Need>& needs, bool has_gaps) {
  const bool scans = needs.back().kind >= Need::Kind::volume_group;
  return std::chrono::seconds(has_gaps ? 3 : 12) * (scans ? 5 : 1);
}

}  // namespace

ReadinessWatch::ReadinessWatch(const Clock& clock, ProcessRunner& runner, std::string program,
                               std::function<void()> changed)
    : clock_(clock), runner_(runner), program_(std::move(program)), changed_(std::move(changed)) {}

void ReadinessWatch::configure(const std::vector<PoolConfig>& pools) {
  pools_.resize(pools.size());
  for (PoolIndex i = 0; i < pools.size(); ++i) {
    if (std::vector<Need> needs = needs_of(pools[i]); needs != pools_[i].needs) pools_[i] = {std::move(needs)};
  }
  poll();
}

void ReadinessWatch::set_reported_needs(PoolIndex pool, std::vector<Need> needs) {
  if (pool >= pools_.size() || needs == pools_[pool].reported) return;
  pools_[pool].reported = std::move(needs);
  pools_[pool].due = {};
}

void ReadinessWatch::hurry() {
  for (Pool& pool : pools_) pool.due = {};
  poll();
}

void ReadinessWatch::poll() {
  auto running = std::ranges::count_if(pools_, [](const Pool& pool) { return pool.running != nullptr; });
  for (PoolIndex i = 0; i < pools_.size() && running < kMaxRunningChecks; ++i) {
    Pool& pool = pools_[i];
    if (pool.needs.empty() || pool.running || clock_.now() < pool.due) continue;
    if (pool.blocked_group != 0 && group_exists(pool.blocked_group)) continue;
    std::vector<Need> needs = pool.reported;  // first, so that a hung user database is not taken for a hung disk
    needs.insert(needs.end(), pool.needs.begin(), pool.needs.end());
    pool.running = runner_.run(readiness_call(program_, needs), std::bind_front(&ReadinessWatch::on_result, this, i));
    ++running;
  }
}

// A new gap must be seen twice, because the partner may be changing the metadata that the check reads. A read that
// cannot be killed is not repeated.
void ReadinessWatch::on_result(PoolIndex index, const ProcessResult& result) {
  Pool& pool = pools_[index];
  std::vector<ReadinessGap> gaps = gaps_in(result);
  pool.blocked_group = result.left_behind;
  pool.suspect = !gaps.empty() && pool.gaps.empty() && !pool.suspect && result.end != ProcessResult::End::timed_out;
  pool.due = clock_.now() + (pool.suspect ? Duration{} : check_interval(pool.needs, !gaps.empty()));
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
