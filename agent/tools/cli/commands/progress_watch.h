// Decides when `--wait` gives up. A pool has only so many states and actions, and a repeated one is no progress. So
// every wait ends, even while a pool is retried for ever. Pure.
#pragma once

#include <set>
#include <string>

#include "ccm/base/time.h"
#include "proto/control.pb.h"

namespace hapair::cli {

class ProgressWatch {
 public:
  // Longer than the default veto timeout, giveback.bound_ms and the first retries.
  static constexpr Duration kLongestStandstill = std::chrono::seconds(20);
  // Longer than the default waits for a lease, a fence and a reboot together.
  static constexpr Duration kLongestWait = std::chrono::minutes(10);

  explicit ProgressWatch(Instant start) : moved_at_(start), progressed_at_(start) {}

  // Returns false once further waiting is useless.
  bool keep_waiting(Instant now, const control::v1::StatusReply& status);

 private:
  Instant moved_at_;
  Instant progressed_at_;
  std::set<std::string> seen_;
  std::set<std::string> first_runs_;  // actions that run for the first time; their own timeouts end them
};

}  // namespace hapair::cli
