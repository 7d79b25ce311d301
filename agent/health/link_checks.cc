#include "agent/health/link_checks.h"

#include <fmt/core.h>
#include <algorithm>
#include <array>
#include "agent/core/model/mailbox_sharing.h"
#include "agent/health/hold_list.h"
#include "ccm/base/enum_text.h"
#include "ccm/base/oldest_partner.h"
#include "ccm/wire/names.h"
#include "ccm/wire/observation.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {
namespace {

using control::v1::StatusReply;
using heartbeat::Verdict;

constexpr auto kPartnerTroubles = std::to_array<std::pair<Verdict, FindingCode>>({
    {Verdict::unknown, FindingCode("partner-unknown")},
    {Verdict::alive, FindingCode("partner-starting")},
    {Verdict::unproven, FindingCode("partner-unproven")},
    {Verdict::storage_stalled, FindingCode("partner-stalled")},
    {Verdict::agent_hung, FindingCode("partner-hapaird-hung")},
    {Verdict::ccm_gone, FindingCode("partner-ccmd-down")},
    {Verdict::ccm_restarted, FindingCode("partner-ccmd-restarted")},
    {Verdict::hung, FindingCode("partner-hung")},
    {Verdict::panicked, FindingCode("partner-panicked")},
    {Verdict::rebooted, FindingCode("partner-booting")},
    {Verdict::leaving, FindingCode("partner-leaving")},
    {Verdict::interconnect_lost, FindingCode("partner-no-rail")},
    {Verdict::unreachable, FindingCode("partner-unreachable")},
});

bool serves_alone_under_lease(const StatusReply& status) {
  return std::ranges::none_of(status.pools(), &control::v1::PoolStatus::may_run_on_partner) &&
         std::ranges::any_of(status.pools(), &control::v1::PoolStatus::leased);
}

// Why the partner does not report.
FindingCode partner_trouble(const StatusReply& status) {
  const std::string& verdict = status.partner_status().verdict();
  if (status.partner_status().too_old() && verdict == Verdict::alive) return "partner-too-old";
  if (held_by_apply(status)) return "partner-links-changing";
  const auto* found = std::ranges::find_if(kPartnerTroubles, [&](const auto& each) { return verdict == each.first; });
  return (found == kPartnerTroubles.end() ? kPartnerTroubles.front() : *found).second;
}

void check_partner(const StatusReply& status, const HealthFacts& facts, Findings& findings) {
  const std::string& partner = status.partner();
  if (const std::string& problem = status.partner_status().problem(); !problem.empty())
    findings.add("partner-problem", partner, {.detail = problem});
  if (!status.ccm().running()) return findings.add("ccmd-down", status.node());
  if (partner_reports(status, facts)) return;
  if (held_by_apply(status) || status.partner_status().verdict() != Verdict::unreachable)
    return findings.add(partner_trouble(status), partner, {.detail = std::string(kOldestPartner)});
  const std::string& evidence = status.partner_status().life_evidence();
  if (facts.partner_stays_off)
    return findings.add("partner-off", partner, {.detail = evidence.empty() ? "" : ", but " + evidence});
  if (!evidence.empty()) return findings.add("partner-cut-off", partner, {.detail = evidence});
  if (serves_alone_under_lease(status)) return findings.add("partner-unconfirmed", partner);
  findings.add("partner-unreachable", partner);
}

void check_network(const StatusReply& status, const control::v1::NetworkStatus& network, Findings& findings) {
  const std::string& node = status.node();
  const bool one_way = network.state() == ccm::NetworkState::one_way;
  const Particulars about{.subject = network.name(),
                          .detail = network.state() == ccm::NetworkState::unsent
                                        ? fmt::format("carries no heartbeats from {}: {}", node, network.send_error())
                                    : one_way ? fmt::format("is one-way: {} does not hear {}", status.partner(), node)
                                              : "is " + network.state()};
  if (never_showed_partner(status, network)) return findings.add("mailbox-not-shared", node, about);
  if (network.is_disk()) return findings.add("mailbox-silent", node, about);
  findings.add(one_way ? FindingCode("network-one-way") : FindingCode("network-down"), node, about);
}

}  // namespace

std::string partner_sentence(const StatusReply& status, const HealthFacts& facts) {
  if (!status.ccm().running()) return make_finding(FindingCode("ccmd-down").kind(), status.node(), "", {}).text();
  if (partner_reports(status, facts)) return {};
  return make_finding(partner_trouble(status).kind(), status.partner(), status.node(), {}).text();
}

bool never_showed_partner(const StatusReply& status, const control::v1::NetworkStatus& network) {
  const std::string& verdict = status.partner_status().verdict();
  return (verdict == Verdict::alive || verdict == Verdict::interconnect_lost) && network.is_disk() &&
         network.state() == ccm::NetworkState::silent &&
         has_never_shown_partner(network.sent(), network.pace_us(), network.heard());
}

void check_links(const StatusReply& status, const HealthFacts& facts, Findings& findings) {
  check_partner(status, facts, findings);
  const std::string& verdict = status.partner_status().verdict();
  if (verdict != Verdict::alive && verdict != Verdict::interconnect_lost) return;
  for (const auto& rail : status.ccm().rails()) {
    if (rail.one_way()) {
      findings.add("rail-one-way", status.node(), {.subject = rail.name()});
    } else if (rail.handshake() != ccm::HandshakeState::connected) {
      findings.add("rail-down", status.node(), {.subject = rail.name()});
    }
  }
  for (const auto& network : status.ccm().networks()) {
    if (network.state() != ccm::NetworkState::beats) check_network(status, network, findings);
  }
}

}  // namespace hapair::agent
