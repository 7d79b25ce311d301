// Messages about failed stops and the client network.
#pragma once

#include <cstdint>
#include <string_view>

#include "agent/core/messages/message.h"
#include "ccm/base/time.h"

namespace hapair::agent::msg {

struct ClientNetworkChanged {
  std::string_view problem{};
  [[nodiscard]] Message render(const Names& names) const;
};

struct EvacuationStarted {
  std::string_view pools{};
  bool hands_over = true;
  [[nodiscard]] Message render(const Names& names) const;
};

struct EvacuationComplete {
  bool partner_fences = false;
  bool has_watchdog = false;
  Duration wait{};
  bool resets_itself = false;  // after `wait`
  [[nodiscard]] Message render(const Names& names) const;
};

struct EvacuationCancelled {
  [[nodiscard]] Message render(const Names& names) const;
};

struct ShutdownOverdue {
  [[nodiscard]] Message render(const Names& names) const;
};

struct PartnerStopFailed {
  bool served_here = false;
  [[nodiscard]] Message render(const Names& names) const;
};

}  // namespace hapair::agent::msg
