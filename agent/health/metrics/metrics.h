// The exporter's metrics, by subject. Series exist only for configured things, so their number is bounded.
#pragma once

#include "agent/health/metrics/exposition.h"

namespace hapair::metrics {

void show_node(const control::v1::StatusReply& status, Exposition& page);
void show_partner(const control::v1::StatusReply& status, Exposition& page);
void show_decisions(const control::v1::StatusReply& status, Exposition& page);
void show_pools(const control::v1::StatusReply& status, Exposition& page);
void show_ccm(const control::v1::CcmStatus& ccm, Exposition& page);

}  // namespace hapair::metrics
