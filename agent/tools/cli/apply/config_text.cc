#include "agent/tools/cli/apply/config_text.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include "ccm/base/check.h"
#include "ccm/config/json_tokens.h"

namespace hapair::cli {
namespace {

using ccm::next_token;
using ccm::Token;

// Skips the comments that end the current line. Returns `at` if anything else follows on that line.
std::size_t skip_line_comments(std::string_view text, std::size_t at) {
  for (std::size_t end = at;;) {
    const Token token = ccm::next_token_or_comment(text, end);
    if (const std::size_t line_end = text.substr(end, token.begin - end).find_first_of("\r\n");
        line_end != std::string_view::npos)
      return end + line_end;
    if (!token.is_comment()) return at;
    end = token.end();
  }
}

std::size_t skip_value(std::string_view text, std::size_t at) {
  int depth = 0;
  do {
    const Token token = next_token(text, at);
    HAPAIR_CHECK(!token.text.empty(), "the caller has validated the file");
    depth += token.is_one_of("{[") ? 1 : token.is_one_of("}]") ? -1 : 0;
    at = token.end();
  } while (depth > 0);
  return at;
}

TextPath parent_of(TextPath path) {
  path.pop_back();
  return path;
}

}  // namespace

ConfigText::ConfigText(std::string text) : text_(std::move(text)) {
  const auto is_bare_feed = [](char before, char c) { return c == '\n' && before != '\r'; };
  uses_crlf_ = text_.contains("\r\n") && std::ranges::adjacent_find(text_, is_bare_feed) == text_.end();
}

std::string ConfigText::text() const {
  if (!uses_crlf_) return text_;
  std::string text;
  for (const char c : text_) {
    if (c == '\n' && !text.ends_with('\r')) text += '\r';
    text += c;
  }
  return text;
}

std::vector<ConfigText::Item> ConfigText::items_in(std::size_t container) const {
  std::vector<Item> items;
  const bool object = text_.at(container) == '{';
  if (!object && text_[container] != '[') return items;
  for (std::size_t at = skip_line_comments(text_, container + 1);; at = items.back().stop) {
    Item item{.key = std::to_string(items.size()), .lead = at, .begin = next_token(text_, at).begin};
    if (text_.at(item.begin) == '}' || text_[item.begin] == ']') return items;
    item.value = item.begin;
    if (object) {
      const Token key = next_token(text_, item.begin);
      item.key = key.string_value().value_or("");
      item.value = next_token(text_, next_token(text_, key.end()).end()).begin;
    }
    item.end = skip_value(text_, item.value);
    if (const Token next = next_token(text_, item.end); next.is_one_of(",")) item.comma = next.begin;
    item.stop = skip_line_comments(text_, item.comma ? *item.comma + 1 : item.end);
    items.push_back(std::move(item));
  }
}

std::optional<ConfigText::Item> ConfigText::find(const TextPath& path) const {
  Item item{.key = {}, .value = next_token(text_, 0).begin};
  for (const std::string& key : path) {
    const std::vector<Item> items = items_in(item.value);
    const auto found = std::ranges::find(items, key, &Item::key);
    if (found == items.end()) return std::nullopt;
    item = *found;
  }
  return item;
}

std::string ConfigText::value(const TextPath& path) const {
  const auto item = find(path);
  return item ? text_.substr(item->value, item->end - item->value) : "";
}

std::vector<std::string> ConfigText::values(const TextPath& list) const {
  const auto container = find(list);
  std::vector<std::string> texts;
  for (const Item& item : container ? items_in(container->value) : std::vector<Item>())
    texts.push_back(text_.substr(item.value, item.end - item.value));
  return texts;
}

std::string ConfigText::member(const TextPath& path) const {
  const auto item = find(path);
  if (!item) return "";
  std::string after = text_.substr(item->end, item->stop - item->end);
  if (item->comma) after.erase(*item->comma - item->end, 1);
  after.erase(0, after.find_first_not_of(" \t\r\n"));
  std::string lines = text_.substr(item->lead, item->end - item->lead);
  lines.erase(0, lines.find_first_not_of(" \t\r\n"));
  return (after.empty() ? "" : "  " + after + "\n") + "  " + lines;
}

void ConfigText::set(const TextPath& path, std::string_view value) {
  if (const auto item = find(path)) {
    text_.replace(item->value, item->end - item->value, value);
  } else {
    insert_last(parent_of(path), " " + nlohmann::json(path.back()).dump() + ": " + std::string(value));
  }
}

void ConfigText::replace_member(const TextPath& path, std::string_view member) {
  const auto item = find(path);
  HAPAIR_CHECK(item.has_value(), "the caller has validated the file");
  text_.replace(item->begin, item->end - item->begin, member);
}

void ConfigText::append(const TextPath& path, std::string_view lines) { insert_last(path, "\n" + std::string(lines)); }

void ConfigText::insert_last(const TextPath& path, const std::string& text) {
  const auto container = find(path);
  HAPAIR_CHECK(container.has_value(), "the caller has validated the file");
  const std::vector<Item> items = items_in(container->value);
  if (items.empty()) {
    text_.insert(container->value + 1, text);
    return;
  }
  const Item& last = items.back();
  const bool after_comment = last.stop > (last.comma ? *last.comma + 1 : last.end);
  text_.insert(last.stop, after_comment && !text.starts_with('\n') ? "\n" + text : text);
  if (!last.comma) text_.insert(last.end, ",");
}

void ConfigText::erase(const TextPath& path) {
  const auto parent = find(parent_of(path));
  if (!parent) return;
  const std::vector<Item> items = items_in(parent->value);
  const auto item = std::ranges::find(items, path.back(), &Item::key);
  if (item == items.end()) return;
  // The comment that ends the previous line still needs its line break.
  const bool breaks = text_.at(item->lead) == '\n' || text_[item->lead] == '\r';
  const bool followed_by_break = text_.at(item->stop) == '\n' || text_[item->stop] == '\r';
  text_.replace(item->lead, item->stop - item->lead, breaks && !followed_by_break ? "\n" : "");
  if (item->comma || item == items.begin()) return;
  if (const auto comma = std::prev(item)->comma) text_.erase(*comma, 1);
}

}  // namespace hapair::cli
