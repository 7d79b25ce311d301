#include "agent/health/link_checks.h"

#include <fmt/core.h>
#include <algorithm>
#include <array>
#include "agent/core/model/mailbox_sharing.h"
#include "agent/health/hold_list.h"
#include "ccm/base/enum_text.h"
#include "ccm/wire/names.h"
#include "ccm/wire/observation.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {
namespace {

using control::v1::StatusReply;
using heartbeat::Verdict;

struct PartnerTrouble {
  Verdict verdict;
  const char* phrase;
  bool cannot_take_over;  // otherwise it may
  bool on_partner;        // where `command` runs
  const char* before;
  const char* command;
};

constexpr const char* kIfItLasts = "wait; if this lasts";
constexpr const char* kMayBeStarting = "wait, because it may be starting; if this lasts";
constexpr auto kPartnerTroubles = std::to_array<PartnerTrouble>({
    {Verdict::unknown, "is in an unknown state", false, false, kIfItLasts, "hapair rails test"},
    {Verdict::alive, "is still starting", false, true, kIfItLasts, "systemctl status hapaird"},
    {Verdict::unproven, "is not authenticated", false, false,
     "wait; if this lasts, give both nodes the same key and run hapair restart where it changed; to compare",
     "hapair key status"},
    {Verdict::storage_stalled, "is up, but its storage is stalled", false, false, "", "hapair clients"},
    {Verdict::agent_hung, "is up, but its hapaird does not respond", true, true, kMayBeStarting,
     "systemctl restart hapaird"},
    {Verdict::ccm_gone, "is up, but its ccmd is not running", true, true, kMayBeStarting, "systemctl restart ccmd"},
    {Verdict::ccm_restarted, "has restarted its ccmd", false, true, kIfItLasts, "systemctl restart hapaird"},
    {Verdict::hung, "is hung", true, false, "", "hapair why"},
    {Verdict::panicked, "had a kernel panic", true, false, "wait for its reboot; for the details", "hapair why"},
    {Verdict::rebooted, "is booting", true, true, kIfItLasts, "systemctl start hapaird"},
    {Verdict::leaving, "is shutting down, or its hapaird is stopped", true, true, "if it stays up",
     "systemctl start hapaird"},
    {Verdict::interconnect_lost, "is up, but no rail works", false, false, "repair the rail", "hapair rails test"},
    {Verdict::unreachable, "is unreachable", true, false, "check its power and its links", "hapair why"},
});

const PartnerTrouble& trouble_of(const StatusReply& status) {
  const auto* found = std::ranges::find_if(kPartnerTroubles, [&status](const PartnerTrouble& each) {
    return status.partner_status().verdict() == each.verdict;
  });
  return found == kPartnerTroubles.end() ? kPartnerTroubles.front() : *found;
}

bool serves_alone_under_lease(const StatusReply& status) {
  return std::ranges::none_of(status.pools(), &control::v1::PoolStatus::may_run_on_partner) &&
         std::ranges::any_of(status.pools(), &control::v1::PoolStatus::leased);
}

void check_partner(const StatusReply& status, const HealthFacts& facts, Findings& findings) {
  const std::string& partner = status.partner();
  if (const std::string& problem = status.partner_status().problem(); !problem.empty())
    findings.warn(Effect::none, {"partner", partner, partner + ": " + problem, run_on(partner, "hapair check")});
  const std::string sentence = partner_sentence(status, facts);
  if (!status.ccm().running())
    return findings.alarm(Effect::blocks, {"links", "", sentence, run_on(status.node(), "systemctl start ccmd")});
  if (sentence.empty()) {
    if (!facts.partner->extended)
      findings.warn(
          Effect::endangers,
          {"partner", partner, partner + " runs an older hapair, so its fence devices and disks are not checked",
           "upgrade hapair on " + partner});
    return;
  }
  if (held_by_apply(status)) return findings.alarm(Effect::endangers, {"partner", "", sentence, kFinishApply});
  const PartnerTrouble& trouble = trouble_of(status);
  Finding finding{trouble.verdict == Verdict::unproven ? "key" : "partner", trouble.cannot_take_over ? partner : "",
                  sentence, run_on(trouble.on_partner ? partner : status.node(), trouble.command, trouble.before)};
  const std::string& evidence = status.partner_status().life_evidence();
  if (trouble.verdict == Verdict::unreachable && !evidence.empty()) {
    finding.text += ", but " + evidence;
    finding.next_step = run_on(status.node(), "hapair rails test", "repair the links");
  }
  if (trouble.verdict == Verdict::unreachable && evidence.empty() && serves_alone_under_lease(status))
    finding.next_step =
        run_on(status.node(), "hapair confirm-down " + partner,
               "check its power and its links. The pools here depend on their leases; if it is off and will stay off");
  if (trouble.verdict == Verdict::unreachable && facts.partner_stays_off) {
    finding.text += ", and its power is off";
    finding.next_step = "switch " + partner + " on";
  }
  findings.alarm(trouble.cannot_take_over ? Effect::blocks : Effect::endangers, std::move(finding));
}

std::string network_problem(const StatusReply& status, const control::v1::NetworkStatus& network) {
  if (network.state() == ccm::NetworkState::unsent)
    return fmt::format("carries no heartbeats from {}: {}", status.node(), network.send_error());
  if (network.state() == ccm::NetworkState::one_way)
    return fmt::format("is one-way: {} does not hear {}", status.partner(), status.node());
  return "is " + network.state();
}

}  // namespace

std::string partner_sentence(const StatusReply& status, const HealthFacts& facts) {
  if (!status.ccm().running()) return "ccmd is not running on " + status.node();
  if (partner_reports(status, facts)) return {};
  return status.partner() + " " +
         (held_by_apply(status) ? "is out of reach while the links change" : trouble_of(status).phrase);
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
    if (rail.handshake() != ccm::HandshakeState::connected || rail.one_way())
      findings.warn(
          Effect::none,
          {"links", "", fmt::format("rail {} is {}", rail.name(), rail.one_way() ? "one-way" : "not connected"),
           run_on("", "hapair rails test", "check its cable, switch and firewall")});
  }
  for (const auto& network : status.ccm().networks()) {
    if (network.state() == ccm::NetworkState::beats) continue;
    if (never_showed_partner(status, network)) {
      findings.alarm(Effect::endangers,
                     {"links", "",
                      fmt::format("mailbox disk {} has never shown the heartbeats of {}, so it may not be shared",
                                  network.name(), status.partner()),
                      run_on(status.partner(), "hapair mailbox check", "make sure that both nodes reach this disk")});
      continue;
    }
    findings.warn(Effect::none,
                  {"links", "",
                   fmt::format("{} {} {}", network.is_disk() ? "mailbox disk" : "network", network.name(),
                               network_problem(status, network)),
                   network.is_disk() ? run_on("", "hapair mailbox check")
                                     : run_on("", "hapair rails", "check its cable, switch and firewall")});
  }
}

}  // namespace hapair::agent
