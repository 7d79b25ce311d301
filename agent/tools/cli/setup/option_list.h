// Splits the NAME=VALUE lists of --pool and --fence. Quotes around a value are removed, and protect separators. Pure.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace hapair::cli {

using OptionList = std::vector<std::pair<std::string, std::string>>;

// Items are separated by commas, and blanks around them are dropped. An item without a name continues the previous
// value, as in "clients=192.0.2.5,192.0.2.6". A name may be repeated.
std::expected<OptionList, std::string> split_pool_options(std::string_view text);
// Items are separated by blanks, with or without a comma. An error never shows a password.
std::expected<OptionList, std::string> split_fence_options(std::string_view text);

}  // namespace hapair::cli
