// Sends this node's NodeReport to the partner while it has content, and keeps the partner's while that is recent.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include "ccm/base/time.h"
#include "proto/control.pb.h"

namespace hapair::agent {

class ReportExchange {
 public:
  // Returns false if the report was not sent.
  using Send = std::function<bool(const control::v1::NodeReport&)>;

  explicit ReportExchange(Send send) : send_(std::move(send)) {}

  // Call every second while the partner answers.
  void offer(Instant now, const control::v1::NodeReport& own);
  void take(Instant now, const control::v1::NodeReport& theirs);

  // Empty if there is no recent one. The holds' remaining times are current.
  [[nodiscard]] control::v1::NodeReport partner_report(Instant now) const;

 private:
  Send send_;
  std::string sent_;
  Instant sent_at_;
  control::v1::NodeReport received_;
  Instant received_at_;
};

}  // namespace hapair::agent
