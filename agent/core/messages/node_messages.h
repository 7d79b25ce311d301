// Messages about this node: start, shutdown, the ownership record, local health and poison orders.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "agent/core/messages/message.h"
#include "ccm/base/time.h"
#include "heartbeat/local_health.h"

namespace hapair::agent::msg {

struct AgentStarted {
  bool has_record = false;
  [[nodiscard]] Message render(const Names& names) const;
};

struct RecordUnusable {
  std::string_view problem{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct LeasedPoolMissing {
  std::string_view pool{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct PoolDropped {
  std::string_view pool{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct RecordDiscarded {
  std::string_view by{};
  std::string_view problem{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct RecordNotWritten {
  std::string_view error{};
  Duration retry{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct RecordWritable {
  [[nodiscard]] Message render(const Names& names) const;
};

struct ShuttingDown {
  bool hands_over = false;
  bool in_maintenance = false;
  bool alone = false;
  [[nodiscard]] Message render(const Names& names) const;
};

struct LocalHealth {
  const heartbeat::Strain& strain;
  [[nodiscard]] Message render(const Names& names) const;
};

struct PoisonReceived {
  std::uint64_t serial = 0;
  [[nodiscard]] Message render(const Names& names) const;
};

struct PoisonWithdrawn {
  [[nodiscard]] Message render(const Names& names) const;
};

struct PoisonObeyed {
  [[nodiscard]] Message render(const Names& names) const;
};

struct PoisonNotObeyed {
  std::string_view obstacle{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct StartedPoolMissing {
  std::string_view pool{};
  [[nodiscard]] std::string render(const Names& names) const;
};

struct StopFailed {
  std::string_view failure{};
  [[nodiscard]] std::string render(const Names& names) const;
};

}  // namespace hapair::agent::msg
