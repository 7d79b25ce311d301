#include "agent/tools/cli/apply/settling.h"

#include <unistd.h>
#include <algorithm>
#include <set>
#include <utility>
#include "agent/core/model/copy_state.h"
#include "agent/core/model/health_level.h"
#include "agent/core/model/moving.h"
#include "agent/core/model/transitions.h"
#include "agent/health/finding.h"
#include "ccm/base/enum_text.h"
#include "heartbeat/verdict.h"

namespace hapair::cli {
namespace {

constexpr useconds_t kSettlingPollUs = 200'000;

bool is_connected(const OptionalStatus& status) {
  return status && status->partner_status().verdict() == heartbeat::Verdict::alive;
}

// Empty if nothing is in motion.
std::string awaited_in(const OptionalStatus& status, bool alone) {
  if (!status) return "hapaird to answer";
  if (!alone && !is_connected(status)) return "the nodes to connect";
  for (const auto& finding : status->health().findings()) {
    if (finding.passes() && (!alone || finding.check() != "partner")) return "this to end: " + finding.text();
  }
  return {};
}

bool has_unknown_pool(const control::v1::StatusReply& status) {
  return std::ranges::any_of(status.pools(), &control::v1::PoolStatus::may_run_on_partner);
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

void wait_for_starts_and_stops(const Common& common, const std::function<void(const std::string&)>& waiting) {
  const SystemClock clock;
  std::set<std::string> told;
  for (const Instant end = clock.now() + std::chrono::minutes(2); clock.now() < end; ::usleep(kSettlingPollUs)) {
    const OptionalStatus status = optional_status(common);
    if (!is_connected(status)) return;
    const auto pool = std::ranges::find_if(status->pools(), [](const control::v1::PoolStatus& each) {
      return agent::is_moving(each.state()) || agent::is_moving(each.partner_state());
    });
    if (pool == status->pools().end()) return;
    if (told.insert(pool->name()).second) waiting("the start or stop of " + pool->name());
  }
}

OptionalStatus wait_for_partner_down(const Common& common) {
  const SystemClock clock;
  for (const Instant end = clock.now() + std::chrono::seconds(10);; ::usleep(kSettlingPollUs)) {
    OptionalStatus status = optional_status(common);
    if (clock.now() >= end || is_connected(status) || (status && status->partner_status().known_down())) return status;
  }
}

OptionalStatus wait_until_settled(const Common& common, bool alone,
                                  const std::function<void(const std::string&)>& waiting) {
  constexpr Duration kLongest = std::chrono::minutes(3);
  constexpr Duration kSteady = std::chrono::seconds(10);
  constexpr Duration kSteadyIfOk = std::chrono::seconds(1);
  const SystemClock clock;
  std::string seen;
  std::set<std::string> told{""};
  Instant since = clock.now();
  // A restarted hapaird first listens for its partner for 30 s.
  const Instant proof_due = since + std::chrono::seconds(45);
  for (const Instant end = since + kLongest;; ::usleep(kSettlingPollUs)) {
    OptionalStatus status = optional_status(common);
    std::string findings = status ? status->health().level() : "";
    if (status) {
      for (const auto& finding : status->health().findings()) findings += finding.text();
    }
    std::string awaited = awaited_in(status, alone);
    if (awaited.empty() && alone && clock.now() < proof_due && has_unknown_pool(*status))
      awaited = "a fence device to show again that the partner is off";
    if (told.insert(awaited).second) waiting(awaited);
    if (std::exchange(seen, findings) != findings || !awaited.empty()) since = clock.now();
    const bool ok = status && (status->health().level() == agent::HealthLevel::ok || status->health().planned());
    if (clock.now() > end || clock.now() - since > (ok ? kSteadyIfOk : kSteady)) return status;
  }
}

std::string obstacle_to_restart(const OptionalStatus& status) {
  if (!status) return {};
  for (const auto& finding : status->health().findings()) {
    if (agent::prevented_by(finding).change) return finding.text() + "; " + finding.next_step();
  }
  return {};
}

std::string new_trouble(const OptionalStatus& before, const OptionalStatus& after, bool alone) {
  if (!after) return after.error();
  for (const auto& finding : after->health().findings()) {
    if (finding.level() != agent::HealthLevel::critical || finding.planned() || awaits_copy(*after, finding.pool()))
      continue;
    // A new server, device or timeout is tested after the change, as the finding says.
    if ((alone && finding.pool().empty()) || agent::awaits_acceptance(finding)) continue;
    const bool old =
        (is_connected(before) || (before && (alone || finding.check() == "configuration"))) &&
        std::ranges::count(before->health().findings(), finding.text(), &control::v1::HealthFinding::text) > 0;
    if (!old) return finding.text();
  }
  return {};
}

}  // namespace hapair::cli
