// Messages about the copies of replicated pools.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include "agent/core/messages/message.h"
#include "agent/core/model/copy_state.h"

namespace hapair::agent::msg {

// Completes "its copy ...".
std::string_view describe(CopyState state);

struct CopyChanged {
  CopyState state{};
  bool linked = false;
  [[nodiscard]] Message render(const Names& names) const;
};

struct WitnessUnread {
  [[nodiscard]] std::string render(const Names& names) const;
};

struct WritesHeld {
  [[nodiscard]] Message render(const Names& names) const;
};

struct HoldEnded {
  enum class Cause : std::uint8_t { link_back, partner_outdated, partner_off, witness, not_owner, not_current };
  Cause cause{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct OutdatingEnded {
  std::string_view problem{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct CopyIneligible {
  bool here = false;
  CopyState state{};
  [[nodiscard]] std::string render(const Names& names) const;
};

}  // namespace hapair::agent::msg
