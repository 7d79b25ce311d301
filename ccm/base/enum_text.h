// Replies and events carry states as text. Comparing that text with the enum lets the compiler find a wrong name:
// pool.state() == PoolState::serving.
#pragma once

#include <string_view>
#include <type_traits>

namespace hapair {

template <class Enum>
  requires std::is_enum_v<Enum>
bool operator==(std::string_view text, Enum value) {
  return text == text_of(value);
}

}  // namespace hapair
