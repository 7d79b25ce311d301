// Turns hapaird's status into Prometheus metrics, for `hapair metrics` and the dashboard's /metrics.
#pragma once

#include <optional>
#include <string>

#include "proto/control.pb.h"

namespace hapair::metrics {

class Exporter {
 public:
  // Replaces all values, including hapaird's counters.
  void take(const control::v1::StatusReply& status);
  // Counts an event that is newer than the last status. Calls are optional, and duplicates are ignored.
  void take(const control::v1::RecordEntry& record);
  // Call when hapaird does not answer, so that its last values are no longer shown.
  void lose() { status_.reset(); }

  // In Prometheus text format. Without a status, it only reports that hapaird is down.
  [[nodiscard]] std::string text() const;

 private:
  std::optional<control::v1::StatusReply> status_;
};

}  // namespace hapair::metrics
