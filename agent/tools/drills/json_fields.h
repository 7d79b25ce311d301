// Optional members of the JSON objects that drills read.
#pragma once

#include <optional>
#include <string>

#include "agent/tools/render/json.h"

namespace hapair::drills {

inline std::string text(const cli::Json& json, const char* key) { return json.value(key, std::string()); }

inline std::optional<double> number(const cli::Json& json, const char* key) {
  const auto it = json.find(key);
  return it != json.end() && it->is_number() ? std::optional(it->get<double>()) : std::nullopt;
}

}  // namespace hapair::drills
