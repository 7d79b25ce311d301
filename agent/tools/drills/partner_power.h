// Lets a drill switch the partner's power with the configured fence devices.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config/agent_config.h"
#include "ccm/base/time.h"

namespace hapair::drills {

class PartnerPower {
 public:
  explicit PartnerPower(const agent::FencingConfig& fencing);
  [[nodiscard]] bool reachable() const { return !devices_.empty(); }
  // Runs `action` on every device of the first level that switches power.
  [[nodiscard]] std::expected<void, std::string> all(std::string_view action) const;
  [[nodiscard]] bool first_level_is_off() const;
  [[nodiscard]] bool in_first_level(std::string_view name) const;
  // Switches on every device that is off or does not answer, and retries until `wait_limit` ends. Any level may have
  // cut the power, so all are covered. The last level comes first, because earlier devices may get their power from it.
  // Returns false if all devices were already on.
  [[nodiscard]] std::expected<bool, std::string> on_again(Duration wait_limit) const;

 private:
  [[nodiscard]] bool first_level_is_on() const;

  // In the order of their levels, with the settings that have worked.
  mutable std::vector<agent::FenceDeviceConfig> devices_;
};

}  // namespace hapair::drills
