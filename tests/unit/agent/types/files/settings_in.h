#pragma once

#include <map>
#include <string>
#include <utility>

#include "agent/types/files/settings.h"

namespace hapair::files {

inline Settings settings_in(std::map<std::string, std::string> values) {
  return [values = std::move(values)](std::string_view name) {
    const auto found = values.find(std::string(name));
    return found == values.end() ? std::string() : found->second;
  };
}

}  // namespace hapair::files
