// Messages about maintenance, and about disabling automatic takeover or giveback.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "agent/core/messages/message.h"
#include "agent/core/model/inhibition.h"
#include "heartbeat/verdict.h"

namespace hapair::agent::msg {

enum class InhibitionEnd : std::uint8_t { requested, expired, reported };

// Stored as the reason of the partner's maintenance.
inline constexpr std::string_view kReportedByPartner = "reported by that node";

struct InhibitionEffect {
  Inhibited what{};
  const Inhibition& inhibition;
  std::optional<heartbeat::Verdict> partner_unaware{};
  bool not_durable = false;
  [[nodiscard]] std::string render(const Names& names) const;
};

struct InhibitionStarted {
  InhibitionEffect effect;
  std::string_view by{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct InhibitionEnded {
  Inhibited what{};
  InhibitionEnd how{};
  std::string_view by{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct InhibitionsCleared {
  [[nodiscard]] Message render(const Names& names) const;
};

struct PartnerInMaintenance {
  WallTime left{};
  [[nodiscard]] Message render(const Names& names) const;
};

}  // namespace hapair::agent::msg
