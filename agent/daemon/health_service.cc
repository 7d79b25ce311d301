#include "agent/daemon/health_service.h"

#include <algorithm>
#include <utility>
#include "agent/base/os/printable.h"
#include "agent/core/model/event_kinds.h"
#include "agent/daemon/service_summary.h"
#include "agent/health/health.h"
#include "agent/health/hold_list.h"
#include "agent/health/node_findings.h"
#include "ccm/base/enum_text.h"

namespace hapair::agent {

HealthService::HealthService(sd_event* loop, const Clock& clock, ProcessRunner& runner, Sources sources,
                             std::string key_fingerprint, Outputs outputs)
    : clock_(clock),
      sources_(sources),
      outputs_(std::move(outputs)),
      checks_(loop, clock, runner, sources.config, std::move(key_fingerprint),
              {[this] { update_faults(); }, outputs_.log_event}),
      reports_(outputs_.send_report) {}

void HealthService::announce_start() {
  faults_ = {.node = NodeFaults::kUnchecked};
  outputs_.step(FaultsSeen{faults_});
}

void HealthService::configure() {
  checks_.configure();
  update_faults();
}

void HealthService::update_faults() {
  const auto& [config, engine, link, pools, fencing, holds, history] = sources_;
  NodeFaults faults = checks_.faults();
  faults.node = static_cast<std::uint16_t>(faults.node | fencing.faults() | extra_faults_.node);
  faults.unready |= extra_faults_.unready;
  if (!first_look_done_) faults.node |= NodeFaults::kUnchecked;
  if (state_disk_full_) faults.node |= NodeFaults::kStateDiskFull;
  for (PoolIndex i = 0; i < config.pools.size(); ++i) {
    if (engine.sequence(i).any_stray()) faults.node |= NodeFaults::kStrayResource;
  }
  for (const ServedStorage::Outside& use : pools.storage().served().outside) {
    if (use.keeps_mounted && engine.pool_report(use.resource.pool).state == PoolState::serving)
      faults.node |= NodeFaults::kExportsPool;
  }
  if (!pools.storage().conflicts().empty()) faults.node |= NodeFaults::kConflict;
  if (!pools.storage().volatile_caches().empty()) faults.node |= NodeFaults::kVolatileCache;
  if (engine.fences_left(clock_.now()) == 0U) faults.node |= NodeFaults::kFenceLimit;
  const auto self = link.own_ccm();
  if (config.pair.watchdog && self &&
      static_cast<ccm::WatchdogState>(self->watchdog.state) != ccm::WatchdogState::armed)
    faults.node |= NodeFaults::kWatchdog;
  if (std::exchange(faults_, faults) != faults) outputs_.step(FaultsSeen{faults});
}

control::v1::Health HealthService::poll(const control::v1::StatusReply& status, bool probed) {
  const Instant now = clock_.now();
  checks_.poll(status);
  first_look_done_ |= probed && sources_.pools.storage().surveyed();
  update_faults();
  control::v1::NodeReport report = own_report(status, local_facts());
  extra_faults_ = extra_faults(status, report);
  update_faults();
  for (control::v1::Hold& hold : own_holds(status, sources_.holds.notes())) *report.add_holds() = std::move(hold);
  for (const control::v1::PoolStatus& pool : status.pools()) {
    if (pool.replication().size_bytes() == 0) continue;
    control::v1::CopySize& copy = *report.add_copies();
    copy.set_pool(pool.name());
    copy.set_bytes(pool.replication().size_bytes());
  }
  for (const ServedStorage::SharedDisk& disk : sources_.pools.storage().served().shared_disks) {
    const control::v1::PoolStatus& pool = status.pools(static_cast<int>(disk.pool));
    if (disk.identity.empty() || pool.state() != PoolState::serving) continue;
    control::v1::PoolDisk& entry = *report.add_disks();
    entry.set_pool(pool.name());
    entry.set_path(disk.path);
    entry.set_identity(printable_line(disk.identity));
  }
  sources_.fencing.describe_machine(report);
  checks_.compare_reports(report, reports_.partner_report(now));
  if (heartbeat::answers(sources_.engine.assessment().verdict) && sources_.engine.partner())
    reports_.offer(now, report);
  control::v1::Health health = assess(status);
  // Before a slow monitor counts as failed, both nodes should know whether they reach the pool's disks.
  const bool slow =
      std::ranges::any_of(health.findings(), [](const auto& each) { return has_code(each, "slow-monitor"); });
  if (!std::exchange(monitor_slow_, slow) && slow) checks_.hurry();
  if (auto text = changes_.take(now, health))
    outputs_.log(
        {now, Severity::notice, event_kind::kHealthChanged, {}, 0, std::move(*text), {{"level", health.level()}}});
  return health;
}

LocalFacts HealthService::local_facts() const {
  LocalFacts facts = checks_.facts();
  facts.faults = faults_;
  facts.faults.node |= sources_.fencing.faults();  // a query may have failed since the last poll
  if (sources_.engine.storage_unchecked()) facts.faults.node |= NodeFaults::kUnchecked;
  // The other gaps of such a pool describe storage that is not the pool's.
  for (PoolIndex i = 0; i < facts.gaps.size(); ++i) {
    const NodeReason wrong = sources_.engine.pool_report(i).wrong_storage;
    facts.wrong_storage[i] = !wrong.empty();
    if (!wrong.empty()) facts.gaps[i] = {{true, wrong.why, wrong.to_do}};
  }
  for (const Conflict& conflict : sources_.pools.storage().conflicts()) facts.conflicts.push_back(conflict.text);
  for (const VolatileCache& cache : sources_.pools.storage().volatile_caches())
    facts.volatile_caches.push_back(cache.text);
  for (const ServedStorage::Outside& use : sources_.pools.storage().served().outside)
    facts.outside_storage.emplace_back(sources_.config.pools[use.resource.pool].name.text(), use.text);
  facts.unsteady_links = sources_.history.unsteady_links();
  facts.config_problems = sources_.pools.storage().other_problems();
  return facts;
}

// Heartbeats time out within milliseconds, which also happens to a busy node. That is not a loss of health unless it
// lasts, or something is started or stopped for it.
bool HealthService::briefly_silent(const control::v1::StatusReply& status) const {
  using heartbeat::Verdict;
  constexpr Duration kBrief = std::chrono::seconds(1);
  const heartbeat::Assessment& assessment = sources_.engine.assessment();
  const Instant now = clock_.now();
  const bool silent = assessment.verdict == Verdict::unreachable || assessment.verdict == Verdict::hung ||
                      assessment.verdict == Verdict::interconnect_lost ||
                      (assessment.verdict == Verdict::agent_hung && !assessment.agent_left);
  return silent && now - assessment.since < kBrief && now - last_at_ < 4 * kBrief &&
         std::ranges::equal(
             status.pools(), last_.pools(),
             [&status](const auto& pool, const auto& before) {
               if (before.node() == status.node()) return pool.state() == PoolState::serving;
               return pool.state() == PoolState::elsewhere || pool.state() == PoolState::claiming ||
                      pool.state() == PoolState::fencing;
             });
}

control::v1::Health HealthService::assess(const control::v1::StatusReply& status) {
  if (briefly_silent(status)) return last_;
  const auto& [config, engine, link, pools, fencing, holds, history] = sources_;
  std::vector<Advice> to_do;
  to_do.reserve(config.pools.size());
  for (PoolIndex i = 0; i < config.pools.size(); ++i) {
    const NodeReason reason = engine.pool_reason(i);
    to_do.push_back({reason.to_do, reason.passes});
  }
  control::v1::Health health = assess_health(status, {.local = local_facts(),
                                                      .automatic_takeover = config.takeover.automatic,
                                                      .partner = engine.partner(),
                                                      .partner_stays_off = fencing.partner_stays_off(),
                                                      .partner_report = reports_.partner_report(clock_.now()),
                                                      .hold_notes = holds.notes(),
                                                      .services = describe_services(config.pools, pools.connections()),
                                                      .to_do = std::move(to_do)});
  if (engine.assessment().verdict == heartbeat::Verdict::alive) {
    last_ = health;
    last_at_ = clock_.now();
  }
  return health;
}

}  // namespace hapair::agent
