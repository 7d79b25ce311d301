#include "agent/health/metrics/exporter.h"

#include "agent/base/events/record_tally.h"
#include "agent/health/metrics/metrics.h"

namespace hapair::metrics {
namespace {

constexpr Metric kUp{"hapair_up", "Whether hapaird answers on its control socket."};

}  // namespace

void Exporter::take(const control::v1::StatusReply& status) { status_ = status; }

// Event numbers jump when hapaird restarts. The new hapaird's events are then ignored until the next status.
void Exporter::take(const control::v1::RecordEntry& record) {
  if (!status_ || record.number() != status_->tally().last_record() + 1) return;
  agent::count_record(record, *status_->mutable_tally());
}

std::string Exporter::text() const {
  // No node labels: they are unknown while hapaird is down, and the series must stay the same.
  Exposition up({});
  up.add(kUp, {}, status_ ? 1 : 0);
  if (!status_) return up.text();
  Exposition page({{"pair", status_->pair()}, {"node", status_->node()}});
  show_node(*status_, page);
  show_partner(*status_, page);
  show_decisions(*status_, page);
  show_pools(*status_, page);
  show_ccm(status_->ccm(), page);
  return up.text() + page.text();
}

}  // namespace hapair::metrics
