#include "agent/tools/cli/apply/share_edit.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ranges>
#include <utility>
#include "agent/base/os/text.h"
#include "agent/types/files/settings.h"
#include "agent/types/setup/plan_text.h"
#include "agent/types/setup/recipe.h"

namespace hapair::cli {
namespace {

// A comment is one part, and so is a host with its options.
std::vector<std::string> client_parts(const std::string& text) {
  std::vector<std::string> parts(1);
  char closing = 0;
  for (const char c : text) {
    if (closing == 0 && std::string_view(" ,\t\r\n").contains(c)) {
      parts.emplace_back();
      continue;
    }
    closing = c == closing ? '\0' : closing != 0 ? closing : c == '(' ? ')' : c == '#' ? '\n' : '\0';
    parts.back() += c;
    if (c == '\n' && closing == 0) parts.emplace_back();
  }
  std::erase(parts, "");
  return parts;
}

std::vector<std::string> parts_in(const std::string& text, const ShareList& list) {
  return list.has_words ? client_parts(text) : files::split_trimmed(text, "\n");
}

}  // namespace

ShareEdit::ShareEdit(ConfigText& file, TextPath parameters, const ShareList& list)
    : file_(file), path_(std::move(parameters)), list_(list) {
  path_.emplace_back(list.parameter);
}

std::vector<TextPath> ShareEdit::strings() const {
  if (!file_.has(path_)) return {};
  if (!file_.value(path_).starts_with('[')) return {path_};
  std::vector<TextPath> paths;
  for (TextPath path = path_;; path.pop_back()) {
    path.push_back(std::to_string(paths.size()));
    if (!file_.has(path)) return paths;
    paths.push_back(path);
  }
}

std::string ShareEdit::text_at(const TextPath& path) const {
  const auto value = nlohmann::json::parse(file_.value(path), nullptr, false);
  return value.is_string() ? value.get<std::string>() : file_.value(path);
}

std::vector<std::string> ShareEdit::split(const std::string& text) const {
  std::vector<std::string> parts = parts_in(text, list_);
  std::erase_if(parts, [](const std::string& part) { return part.starts_with('#'); });
  return parts;
}

std::vector<std::string> ShareEdit::entries() const {
  std::string text;
  for (const TextPath& path : strings()) text += text_at(path) + "\n";
  return split(text);
}

bool ShareEdit::is_open() const {
  const std::vector<std::string> all = entries();
  return list_.open_if_empty && (all.empty() || all == std::vector<std::string>{"*"});
}

void ShareEdit::append(const std::string& entry) {
  if (file_.value(path_).starts_with('[')) return file_.append(path_, "           " + in_json(entry));
  const std::string old = file_.has(path_) ? text_at(path_) : "";
  if (trimmed(old).empty()) return file_.set(path_, list_.has_words ? in_json(entry) : list_text({entry}));
  file_.set(path_, in_json(old + (list_.has_words && !old.contains('#') ? " " : "\n") + entry));
}

std::expected<void, std::string> ShareEdit::add(const std::string& value) {
  const std::string entry = list_.entry_for ? list_.entry_for(value) : value;
  for (const std::string& old : entries()) {
    if (list_.name_of(old) != list_.name_of(entry)) continue;
    if (old == entry || (list_.entry_for && value == list_.name_of(old))) return {};
    if (!list_.names_repeat) return std::unexpected("it exists with other settings, as " + in_json(old));
  }
  if (is_open()) erase("*");
  if (!list_.no_entry.empty()) erase(std::string(list_.no_entry));
  append(entry);
  return {};
}

bool ShareEdit::erase(const std::string& value) {
  const auto matches = [&](const std::string& part) {
    const std::string name = list_.name_of(part);
    return !part.starts_with('#') && (part == value || name == (list_.has_words ? in_lower_case(value) : value));
  };
  bool found = false;
  const std::vector<TextPath> paths = strings();
  for (const TextPath& path : paths | std::views::reverse) {
    std::vector<std::string> parts = parts_in(text_at(path), list_);
    if (std::erase_if(parts, matches) == 0) continue;
    found = true;
    parts.empty() && path != path_ ? file_.erase(path)
                                   : file_.set(path, in_json(joined(parts, list_.has_words ? " " : "\n")));
  }
  return found;
}

bool ShareEdit::remove(const std::string& value) {
  if (!erase(value)) return false;
  if (entries().empty() && !list_.no_entry.empty()) append(std::string(list_.no_entry));
  return true;
}

}  // namespace hapair::cli
