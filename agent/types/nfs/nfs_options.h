// The options of exports(5), as lists separated by commas. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace hapair::files {

struct OptionProblem {
  std::string text;
  bool well_formed = false;  // exportfs accepts it, but it needs a service that a pool's server lacks
};

std::optional<OptionProblem> option_problem(std::string_view options);
// Which of two opposite options comes last; empty if the list has neither.
std::string last_of(std::string_view options, std::string_view one, std::string_view other);
// The value of the last NAME=VALUE; empty if there is none.
std::string value_of(std::string_view options, const std::string& name);

}  // namespace hapair::files
