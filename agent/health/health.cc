#include "agent/health/health.h"

#include <algorithm>
#include <tuple>
#include "agent/health/directions.h"
#include "agent/health/hold_list.h"
#include "agent/health/link_checks.h"
#include "agent/health/node_findings.h"
#include "agent/health/notices.h"
#include "agent/health/replication_checks.h"
#include "agent/health/service_checks.h"
#include "agent/health/takeover_checks.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/join.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {
namespace {

using control::v1::Health;
using control::v1::HealthFinding;
using control::v1::StatusReply;

// "standby" is shown only for `hapair standby on`. A node that happens to serve nothing is idle.
std::string node_word(const StatusReply& status, const std::string& node, const std::string& state) {
  const bool at_rest = state == NodeState::standby || state == NodeState::waiting_for_giveback;
  if (at_rest && std::ranges::count(status.standby(), node) > 0) return "standby";
  return state == NodeState::standby ? "idle" : state;
}

void list_nodes(const StatusReply& status, const HealthFacts& facts, Health& health) {
  const std::string& verdict = status.partner_status().verdict();
  for (const std::string& name :
       {std::min(status.node(), status.partner()), std::max(status.node(), status.partner())}) {
    control::v1::NodeSummary& node = *health.add_nodes();
    node.set_name(name);
    node.set_state(name == status.node() ? node_word(status, name, status.state())
                   : partner_reports(status, facts)
                       ? node_word(status, name, std::string(text_of(facts.partner->node_state)))
                   : verdict == heartbeat::Verdict::alive && !status.partner_status().too_old() ? "starting"
                                                                                                : verdict);
  }
}

// The order is the same on both nodes: the most severe first, and the cause before a pool's symptoms.
void list_findings(const Findings& findings, Health& health) {
  std::vector<HealthFinding> all = findings.all();
  std::ranges::sort(all, {}, [](const HealthFinding& each) {
    return std::tuple(each.level() != HealthLevel::critical, each.planned(), each.check() != "partner", each.pool(),
                      each.text());
  });
  health.mutable_findings()->Add(all.begin(), all.end());
  health.set_level(all.empty() ? std::string(text_of(HealthLevel::ok)) : all.front().level());
  health.set_planned(!all.empty() && all.front().planned());
}

const char* general_headline(const Health& health) {
  if (health.level() == HealthLevel::ok) return "the pair is healthy";
  if (health.planned()) return "an operator's hold is active";
  const bool protects = std::ranges::all_of(health.directions(), &control::v1::HealthDirection::possible);
  return protects ? "the pair needs attention" : "the pair is not protected";
}

}  // namespace

bool partner_reports(const StatusReply& status, const HealthFacts& facts) {
  return status.partner_status().verdict() == heartbeat::Verdict::alive && facts.partner;
}

Health assess_health(const StatusReply& status, const HealthFacts& facts) {
  Health health;
  Findings findings(status);
  check_links(status, facts, findings);
  check_nodes(status, facts, findings);
  check_services(status, facts, findings, health);
  check_replication(status, findings);
  check_takeovers(status, facts, findings);
  list_findings(findings, health);
  const Findings notices = notices_of(status);
  health.mutable_notices()->Add(notices.all().begin(), notices.all().end());
  list_nodes(status, facts, health);
  list_holds(status, facts, health);
  judge_directions(status.node(), status.partner(), health);
  std::string disturbance = partner_sentence(status, facts);
  if (const std::string service = service_sentence(health); !service.empty()) append_item(disturbance, service, "; ");
  health.set_headline(disturbance.empty() ? general_headline(health) : disturbance);
  append_item(disturbance, health.failover(), "; ");
  health.set_summary(disturbance);
  return health;
}

}  // namespace hapair::agent
