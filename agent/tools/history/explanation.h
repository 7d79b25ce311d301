// Collects what `hapair why` shows of a decision: from the event logs, or from the history if it is older.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "agent/tools/history/history_client.h"
#include "agent/tools/render/json.h"

namespace hapair::cli {

struct Explanation {
  std::uint64_t decision = 0;
  control::v1::RecordsReply records;  // of the node that made it, with the events around it
  control::v1::RecordsReply related;  // the other node's part in it
  std::string arbiter;

  [[nodiscard]] Json json() const;
};

// `node` has made the decision. 0 stands for its newest significant one.
std::expected<Explanation, Failure> explain(const Common& common, AskedNode node, std::uint64_t decision);

// The partner's event log, with times on this node's clock.
std::expected<control::v1::RecordsReply, Failure> partner_events(const Common& common,
                                                                 const control::v1::RecordsRequest& filter);

}  // namespace hapair::cli
