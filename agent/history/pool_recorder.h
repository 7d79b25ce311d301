// Turns this node's statuses and events into spans: where each pool was served, and why it was not. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/history/outage_causes.h"
#include "ccm/base/time.h"

namespace hapair::history {

struct Moment {
  Instant now;
  std::int64_t wall_us = 0;
  std::optional<Instant> partner_heard{};  // its last heartbeat on any link
};

class PoolRecorder {
 public:
  explicit PoolRecorder(NodeNames nodes) : nodes_(std::move(nodes)) {}

  void note(const control::v1::RecordEntry& event);
  // Call every second, and soon after each change. The status has its health.
  void observe(const Moment& moment, const control::v1::StatusReply& status);
  // The spans that have ended since the last call, and those that still last. A span keeps its pool and its beginning.
  std::vector<v1::Span> take();
  [[nodiscard]] bool has_ended_spans() const { return !ended_.empty(); }

 private:
  struct Pool {
    std::optional<v1::Span> open;
    bool was_served = false;
    std::deque<v1::Cause> causes;  // from the events since it was last at rest
  };
  struct Command {
    std::uint64_t decision = 0;
    std::string by;
    std::string reason;
  };

  void follow_partner(const Moment& moment, const control::v1::StatusReply& status);
  void observe_pool(std::int64_t now_us, const control::v1::StatusReply& status, int index);
  void explain(Pool& pool, std::int64_t now_us, v1::Cause cause);
  void close(Pool& pool, std::int64_t at_us);

  NodeNames nodes_;
  std::map<std::string, Pool> pools_;
  std::deque<Command> commands_;  // the newest
  std::vector<v1::Span> ended_;
  std::optional<Moment> last_;
  std::optional<std::int64_t> silent_since_us_;  // set while the partner may have failed
};

}  // namespace hapair::history
