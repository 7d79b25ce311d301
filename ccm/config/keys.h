// Each configuration key is defined once, in deploy/config/hapair.schema.json. The build turns that file into a table,
// from which the parser takes defaults and limits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace hapair::ccm {

// When a change takes effect. Only top-level keys state it.
enum class Applies : std::uint8_t { reload, restart, restart_with_ccmd, other_program };

struct KeyDefinition {
  std::string_view path;           // "pools[].resources[].restarts"
  std::string_view text{};         // the default of a string
  std::optional<double> number{};  // the default of a number, or of a boolean as 0 or 1
  double min = 0;
  double max = 0;  // for a list, the maximum length
  Applies applies = Applies::restart;

  [[nodiscard]] std::size_t max_items() const { return static_cast<std::size_t>(max); }
};

// Null if the schema has no such key.
const KeyDefinition* find_definition(std::string_view path);
// The path may have indexes, as in "pools[0].name". The key must be in the schema.
const KeyDefinition& definition_of(std::string_view path);

}  // namespace hapair::ccm
