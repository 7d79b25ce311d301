// Helpers for reading names from the configuration.
#pragma once

#include <string>
#include <string_view>

#include "agent/base/os/text.h"
#include "ccm/config/document.h"
#include "ccm/config/pair_config.h"

namespace hapair::agent {

inline constexpr std::string_view kNameRule =
    "1 to 31 letters, digits, '-', '_' or '.', beginning with a letter or digit";

inline std::string in_quotes(std::string_view text) { return "\"" + std::string(text) + "\""; }

template <class NameType>
NameType name_of(ccm::ConfigObject& object, std::string_view key) {
  const std::string text = object.text(key, std::nullopt);
  const auto name = NameType::parse(text);
  if (!name && !text.empty())
    object.problems().add(object.path(key), ccm::described_name(text), std::string(kNameRule));
  return name.value_or(NameType{});
}

}  // namespace hapair::agent
