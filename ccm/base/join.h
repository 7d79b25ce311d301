// Builds lists for messages.
#pragma once

#include <string>
#include <string_view>

namespace hapair {

inline void append_item(std::string& list, std::string_view item, std::string_view separator = ", ") {
  if (!list.empty()) list += separator;
  list += item;
}

template <class Texts>
std::string joined(const Texts& items, std::string_view separator = ", ") {
  std::string list;
  for (const auto& item : items) append_item(list, item, separator);
  return list;
}

}  // namespace hapair
