#include <algorithm>
#include <array>
#include <map>

#include "agent/base/events/record_tally.h"
#include "agent/config/policy_config.h"
#include "agent/core/model/health_level.h"
#include "agent/core/model/model.h"
#include "agent/core/model/partner_view.h"
#include "agent/health/metrics/metrics.h"
#include "agent/proof/fencing/fence_device.h"
#include "ccm/base/enum_text.h"
#include "heartbeat/clock_watch.h"
#include "heartbeat/local_health.h"
#include "heartbeat/verdict.h"

namespace hapair::metrics {
namespace {

using prometheus::MetricType;

constexpr Metric kBuild{"hapair_build_info", "The version of the running hapaird."};
constexpr Metric kPair{"hapair_pair_info", "The partner's name and the arbiter."};
constexpr Metric kStarted{"hapair_start_time_seconds", "When hapaird started and its counters were reset."};
constexpr Metric kState{"hapair_node_state", "The node's state, as in hapair status -v."};
constexpr Metric kOperator{"hapair_operator_needed", "Whether hapair status shows an action for the operator."};
constexpr Metric kHealth{"hapair_health", "The result of hapair health: 0 ok, 1 warning, 2 critical."};
constexpr Metric kPossible{"hapair_takeover_possible",
                           "Whether the node in the label taker could take over from its partner now."};
constexpr Metric kFinding{"hapair_finding", "How many findings or notices of hapair health have this code."};
constexpr Metric kPlanned{"hapair_health_planned", "Whether only an operator's holds cause the current health level."};
constexpr Metric kHeld{"hapair_takeover_held",
                       "Whether only an operator's holds keep the node in the label taker from taking over."};
constexpr Metric kPartnerStandby{"hapair_partner_standby", "Whether the partner is in standby."};
constexpr Metric kStandby{"hapair_standby", "Whether this node is in standby."};
constexpr Metric kDiffers{"hapair_configuration_differs", "Whether the two nodes have different configurations."};
constexpr Metric kArbiterTroubles{"hapair_arbiter_troubles",
                                  "Number of mailbox disk or Corosync problems that prevent leases."};
constexpr Metric kStrain{"hapair_node_strain", "The local condition that currently extends the heartbeat timeouts."};
constexpr Metric kStrainFactor{"hapair_node_strain_factor", "The factor by which the heartbeat timeouts are extended."};
constexpr Metric kJumps{"hapair_clock_jumps_total", "Times the wall clock was set or the machine was suspended.",
                        MetricType::Counter};
constexpr Metric kInhibited{"hapair_inhibited",
                            "Whether maintenance is on, or automatic takeover or giveback is disabled."};
constexpr Metric kInhibitedSince{"hapair_inhibition_start_time_seconds", "When that setting was made."};
constexpr Metric kInhibitedLeft{"hapair_inhibition_left_seconds",
                                "Time until that setting expires; absent if it has no time limit."};
constexpr Metric kClients{"hapair_control_clients", "Current clients of the control socket."};
constexpr Metric kControlRefused{"hapair_control_refused_total",
                                 "Requests and clients that the control socket refused.", MetricType::Counter};
constexpr Metric kAlerts{"hapair_cluster_alerts_total",
                         "Alerts received from Pacemaker through alert_hapair, by result.", MetricType::Counter};

constexpr Metric kVerdict{"hapair_partner_verdict", "The partner's state as seen by this node."};
constexpr Metric kPartnerPhase{"hapair_partner_boot_phase", "The partner's last authenticated boot phase."};
constexpr Metric kSuspicion{"hapair_partner_suspicion_ratio",
                            "Time since the last heartbeat, as a fraction of the timeout."};
constexpr Metric kLimit{"hapair_silence_limit_seconds", "The current timeout for these heartbeats."};
constexpr Metric kSilence{"hapair_silence_seconds", "How long these heartbeats have been missing."};
constexpr Metric kForgiven{"hapair_late_looks_total", "Heartbeat polls that this node ran late.", MetricType::Counter};
constexpr Metric kStalled{"hapair_partner_client_stalled",
                          "Whether the I/O of this CCM consumer on the partner is stalled."};
constexpr Metric kVerdicts{"hapair_partner_verdicts_total", "Changes of the partner's state, by new state.",
                           MetricType::Counter};
constexpr Metric kEvidence{"hapair_partner_evidence_total", "Evidence behind changes of the partner's state, by link.",
                           MetricType::Counter};

constexpr Metric kDecisions{"hapair_decisions_total",
                            "Decisions, by trigger: a partner state, a command or a pool event.", MetricType::Counter};
constexpr Metric kRefusals{"hapair_refusals_total", "Refused actions, by event kind.", MetricType::Counter};
constexpr Metric kFences{"hapair_fences_total",
                         "Fence operations against the partner, by the device that answered last.",
                         MetricType::Counter};
constexpr Metric kFenceHealthy{"hapair_fence_device_healthy",
                               "0 if the fence device needs repair; see hapair fence test."};
constexpr Metric kFenceHealth{"hapair_fence_device_state", "The health of the fence device: 1 for the current state."};
constexpr Metric kSilenceTimeout{"hapair_silence_timeout_seconds",
                                 "How long the partner may be silent before it is fenced without proof."};
constexpr Metric kLongestSilence{"hapair_longest_silence_seconds",
                                 "The longest silence that the partner came back from since hapaird started."};
constexpr Metric kSteps{"hapair_takeover_phase_seconds", "Duration of each takeover phase; the phase all is the total.",
                        MetricType::Histogram};

void show_fencing(const control::v1::StatusReply& status, Exposition& page) {
  for (const auto& device : status.fence_health()) {
    const Labels labels{{"device", device.name()}};
    page.add(kFenceHealthy, labels, device.needs_repair() ? 0 : 1);
    page.add_states(kFenceHealth, labels, "state", label_values(agent::DeviceHealth::unusable), device.health());
  }
  page.add(kSilenceTimeout, {}, seconds_of_ns(static_cast<double>(status.silence_timeout_ns())));
  page.add(kLongestSilence, {}, seconds_of_ns(static_cast<double>(status.longest_silence_ns())));
}

// `of_node` is the node with the problem. Both nodes usually report the same findings.
void show_findings(const control::v1::Health& health, Exposition& page) {
  std::map<std::array<std::string, 6>, int> counts;
  for (const auto* list : {&health.findings(), &health.notices()}) {
    for (const control::v1::HealthFinding& each : *list)
      ++counts[{each.code(), each.level(), each.planned() ? "true" : "false", each.node(), each.pool(),
                each.subject()}];
  }
  for (const auto& [key, count] : counts) {
    const auto& [code, level, planned, node, pool, subject] = key;
    page.add(kFinding,
             {{"code", code},
              {"level", level},
              {"planned", planned},
              {"of_node", node},
              {"pool", pool},
              {"subject", subject}},
             count);
  }
}

void show_health(const control::v1::StatusReply& status, Exposition& page) {
  if (!status.has_health()) return;
  const std::string& level = status.health().level();
  page.add(kHealth, {}, level == agent::HealthLevel::ok ? 0 : level == agent::HealthLevel::warning ? 1 : 2);
  for (const auto& direction : status.health().directions()) {
    page.add(kPossible, {{"taker", direction.to()}}, direction.possible() ? 1 : 0);
    page.add(kHeld, {{"taker", direction.to()}}, direction.planned() ? 1 : 0);
  }
  show_findings(status.health(), page);
  page.add(kPlanned, {}, status.health().planned() ? 1 : 0);
  page.add(kPartnerStandby, {}, std::ranges::count(status.standby(), status.partner()) > 0 ? 1 : 0);
  page.add(kStandby, {}, std::ranges::count(status.standby(), status.node()) > 0 ? 1 : 0);
}

void show_inhibitions(const control::v1::StatusReply& status, Exposition& page) {
  for (const std::string_view what : label_values(agent::Inhibited::partner_maintenance)) {
    const Labels labels{{"what", std::string(what)}};
    const auto& all = status.inhibitions();
    const auto it = std::find_if(all.begin(), all.end(), [what](const auto& each) { return each.what() == what; });
    page.add(kInhibited, labels, it != all.end() ? 1 : 0);
    if (it == all.end()) continue;
    page.add(kInhibitedSince, labels, static_cast<double>(it->since_wall_us()) / 1e6);
    if (it->has_left_ns()) page.add(kInhibitedLeft, labels, seconds_of_ns(static_cast<double>(it->left_ns())));
  }
}

void show_control(const control::v1::StatusReply& status, Exposition& page) {
  const control::v1::ControlCounters& control = status.control();
  page.add(kClients, {}, static_cast<double>(control.clients()));
  page.add(kControlRefused, {{"reason", "malformed"}}, static_cast<double>(control.malformed()));
  page.add(kControlRefused, {{"reason", "oversized"}}, static_cast<double>(control.oversized()));
  page.add(kControlRefused, {{"reason", "not-permitted"}}, static_cast<double>(control.not_permitted()));
  page.add(kControlRefused, {{"reason", "slow"}}, static_cast<double>(control.slow()));
  page.add(kControlRefused, {{"reason", "too-many"}}, static_cast<double>(control.turned_away()));
  if (!status.has_cluster_alerts()) return;
  const control::v1::ClusterAlertCounters& alerts = status.cluster_alerts();
  page.add(kAlerts, {{"fate", "recorded"}}, static_cast<double>(alerts.recorded()));
  page.add(kAlerts, {{"fate", "repeated"}}, static_cast<double>(alerts.repeated()));
  page.add(kAlerts, {{"fate", "routine"}}, static_cast<double>(alerts.routine()));
  page.add(kAlerts, {{"fate", "foreign"}}, static_cast<double>(alerts.foreign()));
  page.add(kAlerts, {{"fate", "left-out"}}, static_cast<double>(alerts.left_out()));
}

}  // namespace

void show_node(const control::v1::StatusReply& status, Exposition& page) {
  page.add(kBuild, {{"version", status.version()}}, 1);
  page.add(kPair, {{"partner", status.partner()}, {"arbiter", status.arbiter()}}, 1);
  page.add(kStarted, {}, static_cast<double>(status.tally().started_wall_us()) / 1e6);
  page.add_states(kState, {}, "state", label_values(agent::NodeState::maintenance), status.state());
  page.add(kOperator, {}, status.to_do().empty() ? 0 : 1);
  page.add(kDiffers, {}, status.configuration_differs() ? 1 : 0);
  if (status.arbiter() == agent::ArbiterKind::mailbox) page.add(kArbiterTroubles, {}, status.mailbox_troubles_size());
  if (status.arbiter() == agent::ArbiterKind::corosync) page.add(kArbiterTroubles, {}, status.quorum_troubles_size());
  const control::v1::LocalHealth& health = status.local_health();
  page.add_states(kStrain, {}, "cause", label_values(heartbeat::StrainCause::io), health.cause());
  page.add(kStrainFactor, {}, health.factor());
  Counts jumps;
  for (const auto& each : health.clock_jumps()) jumps[each.kind()] = each.count();
  page.add_counts(kJumps, {}, "kind", label_values(heartbeat::ClockJump::suspended), jumps);
  show_health(status, page);
  show_inhibitions(status, page);
  show_fencing(status, page);
  show_control(status, page);
}

void show_partner(const control::v1::StatusReply& status, Exposition& page) {
  const control::v1::PartnerStatus& partner = status.partner_status();
  const Words verdicts = label_values(heartbeat::Verdict::unreachable);
  page.add_states(kVerdict, {}, "verdict", verdicts, partner.verdict());
  if (!partner.phase().empty()) {
    page.add_states(kPartnerPhase, {}, "phase", label_values(ccm::BootPhase::panicked), partner.phase());
  }
  page.add(kSuspicion, {}, partner.suspicion());
  for (const control::v1::Limit& limit : partner.limits()) {
    const Labels beats{{"beats", limit.what()}};
    page.add(kLimit, beats, static_cast<double>(limit.limit_us()) / 1e6);
    page.add(kSilence, beats, static_cast<double>(limit.silence_us()) / 1e6);
    page.add(kForgiven, beats, static_cast<double>(limit.forgiven()));
  }
  for (const control::v1::PartnerClient& client : partner.clients()) {
    if (client.tells_progress()) page.add(kStalled, {{"client", client.name()}}, client.stalled() ? 1 : 0);
  }
  page.add_counts(kVerdicts, {}, "verdict", verdicts, status.tally().verdicts());
  page.add_counts(kEvidence, {}, "channel", {"rail", "own"}, status.tally().evidence());
}

void show_decisions(const control::v1::StatusReply& status, Exposition& page) {
  const control::v1::Tally& tally = status.tally();
  page.add_counts(kDecisions, {}, "kind", {"verdict", "command"}, tally.decisions());
  page.add_counts(kRefusals, {}, "reason", {agent::kRefusalKinds.begin(), agent::kRefusalKinds.end()},
                  tally.refusals());
  for (const control::v1::FenceTally& fence : tally.fences()) {
    page.add_counts(kFences, {{"device", fence.device()}}, "result", label_values(agent::FenceResult::unknown),
                    fence.results());
  }
  for (const control::v1::StepTally& step : tally.steps()) {
    page.add(kSteps, {{"cause", step.failover() ? "failover" : "planned"}, {"phase", step.step()}}, step.took());
  }
}

}  // namespace hapair::metrics
