#include "agent/core/placement/cluster_notifier.h"

#include <algorithm>

#include "agent/core/messages/cluster_messages.h"
#include "agent/core/model/model.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

using heartbeat::Verdict;

ClusterNotifier::ClusterNotifier(const EngineConfig& config, Outbox& out, const Lifecycle& lifecycle,
                                 const heartbeat::Strain& strain, const OwnershipStore& store,
                                 const PartnerTracker& partner, const PowerPoll& power)
    : config_(config),
      out_(out),
      lifecycle_(lifecycle),
      strain_(strain),
      store_(store),
      partner_(partner),
      power_(power) {}

void ClusterNotifier::update(Instant now) {
  if (const auto due = report_at(); !due || now < *due) return;
  reported_ = partner_.assessment().since;
  const Verdict verdict = partner_.verdict();
  const bool down = verdict == Verdict::rebooted || verdict == Verdict::panicked;
  const ClusterNotice word = down                             ? ClusterNotice::down
                             : config_.policy.asks_for_fences ? ClusterNotice::fence
                                                              : ClusterNotice::look;
  out_.log(now, partner_.decision(), msg::ClusterNotified{word, verdict, power_.reads_off()});
  out_.send(ReportToCluster{word});
}

// Report only a partner that owns a pool; one that left the cluster cleanly may be off on purpose. Do not report if the
// configurations differ, because one of them may name a third cluster node as the partner.
bool ClusterNotifier::has_unreported_verdict() const {
  return reported_ != partner_.assessment().since && !lifecycle_.shutting_down() && !partner_.configuration_differs() &&
         std::ranges::any_of(store_.wanted().pools, [this](const PoolDurable& record) {
           return record.owner == config_.partner && !record.released && !record.earlier_boot;
         });
}

// A forced membership check can split a healthy cluster, so it needs proof or the full silence timeout.
std::optional<Instant> ClusterNotifier::report_at() const {
  if (!has_unreported_verdict()) return std::nullopt;
  const heartbeat::Assessment& assessment = partner_.assessment();
  switch (assessment.verdict) {
    case Verdict::rebooted:
    case Verdict::panicked:
      // Report only early in the partner's boot. Later it may have rejoined, and the cluster would mark it down again.
      if (partner_.proof().is_from(ProofSource::reboot) && ccm::ccm_alone(partner_.sighting()->phase))
        return assessment.since;
      return std::nullopt;
    case Verdict::unreachable:
    case Verdict::hung:
      if (!reports_silence()) return std::nullopt;
      if (power_.reads_off()) return assessment.since;
      // The silence may be this node's own fault, or the partner was never seen.
      if (assessment.own_link_down || strain_.factor > 1 || partner_.running().last_seen() == Verdict::unknown)
        return std::nullopt;
      return partner_.silence_over_at();
    case Verdict::unknown:
    case Verdict::unproven:
    case Verdict::alive:
    case Verdict::storage_stalled:
    case Verdict::agent_hung:
    case Verdict::ccm_gone:
    case Verdict::ccm_restarted:
    case Verdict::leaving:
    case Verdict::interconnect_lost:
      return std::nullopt;
  }
  return std::nullopt;
}

}  // namespace hapair::agent
