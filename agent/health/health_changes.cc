#include "agent/health/health_changes.h"

#include <set>
#include "ccm/base/join.h"

namespace hapair::agent {

std::optional<std::string> HealthChanges::take(Instant now, const control::v1::Health& health) {
  constexpr Duration kSettleTime = std::chrono::seconds(5);
  constexpr int kFindingsShown = 3;
  // Texts can contain times and counts, so they do not count as a change.
  std::set<std::string> subjects;
  for (const auto& finding : health.findings())
    subjects.insert(finding.level() + " " + finding.check() + " " + finding.node() + " " + finding.pool());
  const std::string state = joined(subjects);
  // A state that keeps changing without becoming ok is still reported.
  if (state == reported_ || pending_ == reported_ || state.empty() != pending_.empty()) pending_since_ = now;
  pending_ = state;
  if (state == reported_ || now - pending_since_ < kSettleTime) return std::nullopt;
  reported_ = state;
  std::string text = "health is " + health.level() + ": " + health.summary();
  for (int i = 0; i < health.findings_size() && i < kFindingsShown; ++i) {
    if (!text.contains(health.findings(i).text())) text += "; " + health.findings(i).text();
  }
  return text;
}

}  // namespace hapair::agent
