// Messages about Pacemaker's orders, and about reports to the cluster.
#pragma once

#include <string>
#include <string_view>

#include "agent/core/messages/message.h"
#include "agent/core/model/engine_events.h"
#include "agent/core/model/transitions.h"
#include "heartbeat/verdict.h"

namespace hapair::agent::msg {

struct OrderReceived {
  bool promote = false;
  std::string_view by{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct PromotionAccepted {
  bool already = false;
  [[nodiscard]] std::string render(const Names& names) const;
};

struct DemotionAccepted {
  [[nodiscard]] std::string render(const Names& names) const;
};

struct PromotionAfterFailedStop {
  std::string_view reason{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct EpochOutOfRange {
  Epoch epoch{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct PromotionTimedOut {
  PoolState state{};
  std::string_view reason{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct ClusterNotified {
  ClusterNotice word{};
  heartbeat::Verdict verdict{};
  bool power_off = false;
  [[nodiscard]] Message render(const Names& names) const;
};

struct ClusterAnswered {
  const ClusterReported& event;
  [[nodiscard]] Message render(const Names& names) const;
};

}  // namespace hapair::agent::msg
