#include "agent/core/messages/message.h"

#include <fmt/core.h>

#include "ccm/base/join.h"

namespace hapair::agent::msg {

std::string list_of(const EngineConfig& config, const std::vector<PoolIndex>& pools) {
  std::string list;
  for (const PoolIndex pool : pools) append_item(list, config.pools[pool].name.text());
  return list;
}

std::string times(int count) { return count == 1 ? "once" : fmt::format("{} times", count); }

std::string after_colon(std::string_view detail) { return detail.empty() ? "" : fmt::format(": {}", detail); }

}  // namespace hapair::agent::msg
