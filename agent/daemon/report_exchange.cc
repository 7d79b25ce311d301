#include "agent/daemon/report_exchange.h"

#include <algorithm>

namespace hapair::agent {

void ReportExchange::offer(Instant now, const control::v1::NodeReport& own) {
  constexpr Duration kRepeat = std::chrono::seconds(3);
  std::string bytes = own.SerializeAsString();
  if (bytes == sent_ && (bytes.empty() || now - sent_at_ < kRepeat)) return;
  if (!send_(own)) return;
  sent_ = std::move(bytes);
  sent_at_ = now;
}

void ReportExchange::take(Instant now, const control::v1::NodeReport& theirs) {
  received_ = theirs;
  received_at_ = now;
}

control::v1::NodeReport ReportExchange::partner_report(Instant now) const {
  constexpr Duration kRecent = std::chrono::seconds(10);
  const Duration age = now - received_at_;
  if (age > kRecent) return {};
  control::v1::NodeReport report = received_;
  for (control::v1::Hold& hold : *report.mutable_holds()) {
    if (hold.has_left_ns()) hold.set_left_ns(std::max<std::int64_t>(hold.left_ns() - age.count(), 0));
  }
  return report;
}

}  // namespace hapair::agent
