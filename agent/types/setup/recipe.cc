#include "agent/types/setup/recipe.h"

#include <fmt/core.h>
#include "agent/types/setup/plan_text.h"

namespace hapair::cli {

agent::Usage PlannedPool::storage() const {
  using Kind = agent::Usage::Kind;
  const std::string volume = lvm + zfs;
  if (volume.empty()) return {Kind::device, device};
  return {lvm.empty() ? Kind::zfs_pool : Kind::volume_group, volume.substr(0, volume.find('/'))};
}

void Recipe::add(std::string_view name, std::string_view type,
                 const std::vector<std::pair<std::string_view, std::string>>& parameters, const std::string& after) {
  std::string all;
  for (const auto& [key, value] : parameters) {
    if (!value.empty() && value != "\"\"") append_item(all, fmt::format("\"{}\": {}", key, value));
  }
  resources.push_back(fmt::format("        {{\"name\": \"{}\", \"type\": \"{}\",{}\n         \"parameters\": {{{}}}}}",
                                  name, type, after.empty() ? "" : " \"after\": [" + in_json(after) + "],", all));
}

std::string list_text(const std::vector<std::string>& items) {
  std::string text;
  for (const std::string& item : items) append_item(text, "\n           " + in_json(item), ",");
  return items.empty() ? "" : "[" + text + "]";
}

}  // namespace hapair::cli
