#include "agent/core/messages/partner_messages.h"

#include <fmt/core.h>

#include <string>

#include "agent/core/model/event_kinds.h"
#include "agent/core/model/model.h"
#include "ccm/base/oldest_partner.h"
#include "ccm/wire/names.h"

namespace hapair::agent::msg {

std::string_view text_of(OneWay cause) {
  switch (cause) {
    case OneWay::no:
      break;
    case OneWay::proven_down:
      return "that node was proven down, so its messages are ignored";
    case OneWay::offline:
      return "it is offline and ignores requests";
    case OneWay::deaf:
      return "it does not hear this node";
  }
  return {};
}

Message EvidenceSeen::render(const Names& /*names*/) const {
  return {Severity::info,
          event_kind::kEvidence,
          fmt::format("{}: {}", evidence.channel, evidence.fact),
          {{"channel", evidence.channel}}};
}

Message VerdictReached::render(const Names& names) const {
  return {verdict == heartbeat::Verdict::alive ? Severity::notice : Severity::warning,
          event_kind::kVerdict,
          fmt::format("{} is {}", names.partner, heartbeat::text_of(verdict)),
          {{"verdict", std::string(heartbeat::text_of(verdict))},
           {"decided_ms_later", fmt::format("{:.3f}", ms_of(delay))}}};
}

Message Implication::render(const Names& /*names*/) const { return {Severity::info, "implication", std::string(text)}; }

Message WaitsForPartner::render(const Names& names) const {
  return {Severity::warning, "waits-for-partner",
          fmt::format("{}: not started, because there is no proof that {} is not serving it: {}", pools, names.partner,
                      reason.text())};
}

Message PhaseStalled::render(const Names& names) const {
  return {Severity::warning,
          "phase-stalled",
          fmt::format("{} has been stalled in boot phase {} for {:.0f} s (timeout {:g} s). It will not be fenced{}. "
                      "Check its console, and repair or reset it",
                      names.partner, text_of(stall.phase), ms_of(stall.in_phase) / 1000, ms_of(stall.bound) / 1000,
                      names.wording.pacemaker ? " by this node" : ", and no pool moves"),
          {{"phase", std::string(text_of(stall.phase))}, {"bound_ms", fmt::format("{:g}", ms_of(stall.bound))}}};
}

Message PhaseMovedOn::render(const Names& names) const {
  return {Severity::notice, "phase-moved-on",
          fmt::format("{} is no longer stalled in phase {}", names.partner, text_of(phase))};
}

Message ConsumerHung::render(const Names& names) const {
  return {
      Severity::warning,
      "client-hung",
      fmt::format("CCM consumer {1} on {0} is running but has stopped sending heartbeats. No pool moves; check that "
                  "process on {0}",
                  names.partner, consumer),
      {{"client", std::string(consumer)}}};
}

Message ConsumerRecovered::render(const Names& names) const {
  return {Severity::notice,
          "client-moves-on",
          fmt::format("CCM consumer {1} on {0} is sending heartbeats again, or has exited", names.partner, consumer),
          {{"client", std::string(consumer)}}};
}

Message PartnerTooOld::render(const Names& names) const {
  return {Severity::error, "partner-too-old",
          fmt::format("{0} runs a hapair before {1}, which this release does not pair with. No pool is moved while {0} "
                      "runs, and it is not fenced for that. Upgrade it to {1}",
                      names.partner, kOldestPartner)};
}

Message ConfigurationDiffers::render(const Names& names) const {
  return {Severity::warning, "configuration-differs",
          fmt::format(
              "configuration mismatch with {} (arbiter, cluster node names, pools, homes, resources or their order). "
              "Compare the two files, and run hapair reload on the node whose file is wrong{}",
              names.partner,
              names.wording.pacemaker ? "; until then, that node's state is not reported to the cluster" : "")};
}

Message DiskContactMade::render(const Names& names) const {
  return {Severity::notice, "notices",
          names.wording.pacemaker
              ? fmt::format("hapaird on {} is reachable through {}; the cluster can still move pools", names.partner,
                            channel)
              : fmt::format("hapaird on {} is reachable through {}. Manual takeover, giveback and shutdown still move "
                            "pools; automatic giveback waits for the links",
                            names.partner, channel)};
}

Message DiskContactOneWay::render(const Names& names) const {
  return {Severity::warning, "notices-one-way",
          fmt::format("hapaird on {} is heard through {}, but {}; planned moves are unavailable until a link is back",
                      names.partner, channel, text_of(cause))};
}

Message DiskContactClosed::render(const Names& names) const {
  return {Severity::notice, "notices-over", fmt::format("hapaird on {} has stopped, as announced", names.partner)};
}

Message DiskContactLost::render(const Names& names) const {
  return {Severity::warning, "notices-over",
          fmt::format("hapaird on {} is no longer reachable through a mailbox disk, so planned moves are unavailable; "
                      "run hapair mailbox check, and check hapaird on that node",
                      names.partner)};
}

}  // namespace hapair::agent::msg
