#include "agent/tools/cli/apply/settling.h"

#include <unistd.h>
#include <algorithm>
#include <utility>
#include "agent/core/model/copy_state.h"
#include "agent/core/model/health_level.h"
#include "agent/core/model/transitions.h"
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::cli {
namespace {

constexpr useconds_t kSettlingPollUs = 200'000;

bool is_connected(const OptionalStatus& status) {
  return status && status->partner_status().verdict() == heartbeat::Verdict::alive;
}

bool is_in_motion(const OptionalStatus& status) {
  return !is_connected(status) || std::ranges::any_of(status->health().findings(), [](const auto& finding) {
    return finding.next_step().starts_with("wait");
  });
}

// A new pool or a new server has no copy until the operator creates one, as the findings say.
bool awaits_copy(const control::v1::StatusReply& status, const std::string& name) {
  const auto pool = std::ranges::find(status.pools(), name, &control::v1::PoolStatus::name);
  return pool != status.pools().end() && (pool->replication().copy() == agent::CopyState::absent ||
                                          pool->replication().partner_copy() == agent::CopyState::absent);
}

}  // namespace

bool wait_until_connected(const Common& common, Duration limit) {
  const SystemClock clock;
  for (const Instant end = clock.now() + limit; clock.now() < end; ::usleep(kSettlingPollUs)) {
    if (is_connected(optional_status(common))) return true;
  }
  return false;
}

OptionalStatus wait_until_settled(const Common& common) {
  constexpr Duration kLongest = std::chrono::minutes(3);
  constexpr Duration kSteady = std::chrono::seconds(10);
  constexpr Duration kSteadyIfOk = std::chrono::seconds(1);
  const SystemClock clock;
  std::string seen;
  Instant since = clock.now();
  for (const Instant end = since + kLongest;; ::usleep(kSettlingPollUs)) {
    OptionalStatus status = optional_status(common);
    std::string findings = status ? status->health().level() : "";
    if (status) {
      for (const auto& finding : status->health().findings()) findings += finding.text();
    }
    if (std::exchange(seen, findings) != findings || is_in_motion(status)) since = clock.now();
    const bool ok = status && (status->health().level() == agent::HealthLevel::ok || status->health().planned());
    if (clock.now() > end || clock.now() - since > (ok ? kSteadyIfOk : kSteady)) return status;
  }
}

std::string obstacle_to_restart(const OptionalStatus& status) {
  if (!status) return {};
  const auto is_stuck = [&status](const std::string& name) {
    const auto pool = std::ranges::find(status->pools(), name, &control::v1::PoolStatus::name);
    return pool != status->pools().end() &&
           (pool->replication().writes_held() || pool->state() == agent::PoolState::failed ||
            pool->partner_state() == agent::PoolState::failed);
  };
  for (const auto& finding : status->health().findings()) {
    if (finding.level() != agent::HealthLevel::critical || finding.planned()) continue;
    if (finding.check() == "state-disk" || finding.check() == "stray" || is_stuck(finding.pool()))
      return finding.text() + "; " + finding.next_step();
  }
  return {};
}

std::string new_trouble(const OptionalStatus& before, const OptionalStatus& after) {
  if (!after) return after.error();
  for (const auto& finding : after->health().findings()) {
    if (finding.level() != agent::HealthLevel::critical || finding.planned() || awaits_copy(*after, finding.pool()))
      continue;
    const bool old = is_connected(before) && std::ranges::count(before->health().findings(), finding.text(),
                                                                &control::v1::HealthFinding::text) > 0;
    if (!old) return finding.text();
  }
  return {};
}

}  // namespace hapair::cli
