// Whether the partner's machine was last seen running. This is the evidence against a fence device that reports "off".
#pragma once

#include <optional>

#include "ccm/base/time.h"
#include "heartbeat/verdict.h"

namespace hapair::agent {

class RunningEvidence {
 public:
  void on_verdict(Instant now, heartbeat::Verdict before, heartbeat::Verdict verdict);

  // After the local ccmd is back, a running partner is seen again within `heartbeats_end`.
  [[nodiscard]] bool runs(Instant now, Duration heartbeats_end) const;
  [[nodiscard]] heartbeat::Verdict last_seen() const { return last_seen_; }
  // Set if the local ccmd was gone and the partner has not been seen since.
  [[nodiscard]] std::optional<Instant> blind_since() const { return blind_since_; }

 private:
  bool runs_ = false;
  bool unreachable_ = false;
  heartbeat::Verdict last_seen_ = heartbeat::Verdict::unknown;
  std::optional<Instant> blind_since_;
};

}  // namespace hapair::agent
