// FNV-1a over length-prefixed fields, so that different lists give different input. The nodes compare its values.
#pragma once

#include <cstdint>
#include <string_view>

namespace hapair {

class FieldHash {
 public:
  void add(std::string_view field) {
    add_number(field.size());
    for (const char c : field) add_byte(static_cast<std::uint8_t>(c));
  }
  void add_number(std::uint64_t number) {
    for (unsigned shift = 0; shift < 64; shift += 8) add_byte(static_cast<std::uint8_t>(number >> shift));
  }
  [[nodiscard]] std::uint64_t value() const { return value_; }

 private:
  void add_byte(std::uint8_t byte) { value_ = (value_ ^ byte) * 0x100000001b3ULL; }
  std::uint64_t value_ = 0xcbf29ce484222325ULL;
};

}  // namespace hapair
