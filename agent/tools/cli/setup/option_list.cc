#include "agent/tools/cli/setup/option_list.h"

#include <algorithm>
#include "agent/base/os/secrets.h"
#include "agent/types/config_words.h"
#include "agent/types/setup/plan_text.h"

namespace hapair::cli {
namespace {

constexpr std::string_view kOptionBlanks = " \t\r\n";

void skip_characters(std::string_view& text, std::string_view characters) {
  text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
}

// Takes "NAME=" from the front. Returns an empty name, and takes nothing, if the text begins otherwise.
std::string take_option_name(std::string_view& text) {
  const std::size_t equals = text.find('=');
  std::string name(trimmed(text.substr(0, equals)));
  if (equals == std::string_view::npos || name.empty() || !letters_and(name, "_-.")) return {};
  text.remove_prefix(equals + 1);
  return name;
}

bool starts_with_quote(std::string_view text) { return text.starts_with('"') || text.starts_with('\''); }

std::expected<std::string, std::string> take_quoted_value(std::string_view& text, const std::string& name) {
  const std::size_t end = text.find(text.front(), 1);
  if (end == std::string_view::npos ||
      (end + 1 < text.size() && !kOptionBlanks.contains(text[end + 1]) && text[end + 1] != ','))
    return std::unexpected(name + ": the value begins with a quote, but does not end with it");
  std::string value(text.substr(1, end - 1));
  text.remove_prefix(end + 1);
  return value;
}

std::string take_until(std::string_view& text, std::string_view separators) {
  const std::size_t end = std::min(text.find_first_of(separators), text.size());
  std::string value(text.substr(0, end));
  text.remove_prefix(end);
  return value;
}

// Takes an item of a pool. In a list of clients, an export or a share, commas between parentheses do not end it.
std::string take_pool_item(std::string_view& text, bool has_options) {
  std::string item = take_until(text, ",");
  while (has_options && !text.empty() && std::ranges::count(item, '(') > std::ranges::count(item, ')')) {
    text.remove_prefix(1);
    item += "," + take_until(text, ",");
  }
  return std::string(trimmed(item));
}

// A comma is ambiguous only at the end of a password, unless the other options use commas too.
std::expected<void, std::string> drop_separating_commas(OptionList& options, const std::vector<bool>& quoted) {
  std::size_t with_comma = 0;
  for (std::size_t i = 0; i + 1 < options.size(); ++i)
    with_comma += quoted[i] || options[i].second.ends_with(',') ? 1U : 0U;
  for (std::size_t i = 0; i < options.size(); ++i) {
    auto& [name, value] = options[i];
    const bool secret = agent::names_secret(name);
    if (quoted[i]) continue;
    const std::size_t comma = value.find(',');
    if (comma != std::string::npos && value.find('=', comma) != std::string::npos)
      return std::unexpected(name + ": separate the options by spaces, or put this value in quotes");
    if (!value.ends_with(',')) continue;
    if (secret && (i + 1 == options.size() || with_comma + 1 < options.size()))
      return std::unexpected(name + ": the value ends with a comma; remove it, or put the value in quotes");
    value.pop_back();
  }
  return {};
}

}  // namespace

std::expected<OptionList, std::string> split_pool_options(std::string_view text) {
  if (const Checked encoded = check_encoding(text); !encoded) return std::unexpected(encoded.error());
  OptionList options;
  for (skip_characters(text, " \t\r\n,"); !text.empty(); skip_characters(text, " \t\r\n,")) {
    const std::string name = take_option_name(text);
    skip_characters(text, kOptionBlanks);
    const bool has_options = name.empty() || name == "clients" || name == "export" || name == "share";
    const bool quoted = starts_with_quote(text);
    auto value = quoted ? take_quoted_value(text, name) : take_pool_item(text, has_options);
    if (!value) return std::unexpected(value.error());
    skip_characters(text, kOptionBlanks);
    // An export's clients follow its quoted path.
    if (std::string_view rest = text;
        quoted && name == "export" && !text.empty() && !text.starts_with(',') && take_option_name(rest).empty())
      value = "\"" + *value + "\" " + take_pool_item(text, true);
    const std::string earlier = options.empty() ? "" : options.back().first;
    if (name.empty() && (earlier == "clients" || earlier == "export" || earlier == "versions")) {
      options.back().second += "," + *value;
    } else {
      options.emplace_back(name, std::move(*value));
    }
  }
  return options;
}

std::expected<OptionList, std::string> split_fence_options(std::string_view text) {
  if (const Checked encoded = check_encoding(text); !encoded) return std::unexpected(encoded.error());
  OptionList options;
  std::vector<bool> quoted;
  for (skip_characters(text, " \t\r\n,"); !text.empty(); skip_characters(text, " \t\r\n,")) {
    const std::string name = take_option_name(text);
    if (name.empty() && !options.empty() && agent::names_secret(options.back().first))
      return std::unexpected(options.back().first + ": put a value that contains a space in quotes");
    if (name.empty()) return std::unexpected(not_allowed(take_until(text, " ="), "options as NAME=VALUE"));
    if (std::ranges::count(options, name, &OptionList::value_type::first) > 0)
      return std::unexpected(name + "= is given twice");
    quoted.push_back(starts_with_quote(text));
    auto value = quoted.back() ? take_quoted_value(text, name) : take_until(text, kOptionBlanks);
    if (!value) return std::unexpected(value.error());
    options.emplace_back(name, std::move(*value));
  }
  if (auto dropped = drop_separating_commas(options, quoted); !dropped) return std::unexpected(dropped.error());
  return options;
}

}  // namespace hapair::cli
