#include "agent/tools/cli/apply/share_edit.h"

#include <algorithm>
#include <nlohmann/json.hpp>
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

std::string string_in(const std::string& value) {
  if (value.size() > 1 && value.starts_with('"') && !value.contains('\\')) return value.substr(1, value.size() - 2);
  const auto parsed = nlohmann::json::parse(value, nullptr, false);
  return parsed.is_string() ? parsed.get<std::string>() : value;
}

}  // namespace

ShareEdit::ShareEdit(ConfigText& file, TextPath parameters, const ShareList& list)
    : file_(file), path_(std::move(parameters)), list_(list) {
  path_.emplace_back(list.parameter);
  const std::string whole = file_.value(path_);
  is_list_ = whole.starts_with('[');
  for (const std::string& value :
       is_list_ ? file_.values(path_) : std::vector<std::string>(whole.empty() ? 0 : 1, whole)) {
    Item& item = items_.emplace_back();
    for (const std::string& text : parts_in(string_in(value), list_))
      item.parts.push_back({text, text.starts_with('#') ? "" : list_.name_of(text)});
  }
  stored_ = items_.size();
}

std::vector<std::string> ShareEdit::split(const std::string& text) const {
  std::vector<std::string> parts = parts_in(text, list_);
  std::erase_if(parts, [](const std::string& part) { return part.starts_with('#'); });
  return parts;
}

std::string ShareEdit::as_given(const std::string& entry) const {
  return list_.as_given ? list_.as_given(entry) : entry;
}

std::vector<const ShareEdit::Part*> ShareEdit::live_parts() const {
  std::vector<const Part*> parts;
  for (const Item& item : items_) {
    for (const Part& part : item.parts) {
      if (!part.removed && !part.text.starts_with('#')) parts.push_back(&part);
    }
  }
  return parts;
}

std::vector<std::string> ShareEdit::entries() const {
  std::vector<std::string> texts;
  for (const Part* part : live_parts()) texts.push_back(as_given(part->text));
  return texts;
}

bool ShareEdit::is_open() const {
  if (!list_.open_if_empty) return false;
  const std::vector<const Part*> parts = live_parts();
  return parts.empty() || (parts.size() == 1 && parts.front()->text == "*");
}

std::vector<std::string> ShareEdit::erase_if(const std::function<bool(const Part&)>& matches) {
  std::vector<std::string> removed;
  for (Item& item : items_) {
    for (Part& part : item.parts) {
      if (part.removed || !matches(part)) continue;
      part.removed = item.changed = true;
      removed.push_back(part.text);
    }
  }
  return removed;
}

void ShareEdit::append(const std::string& text) {
  items_.push_back({{{text, text.starts_with('#') ? "" : list_.name_of(text), true}}, true});
}

std::expected<void, std::string> ShareEdit::add(const std::string& value, bool replace) {
  const std::string name = list_.name_of(value);
  const bool is_disk = !list_.removed_mark.empty();
  std::vector<std::string> others;
  for (const Item& item : items_) {
    for (const Part& part : item.parts) {
      if (!part.removed && part.name == name) others.push_back(part.text);
    }
  }
  const auto is_same = [&](const std::string& old) {
    return old == value || as_given(old) == value || (is_disk && (value == name || old.ends_with(" " + value)));
  };
  const bool exists = std::ranges::any_of(others, is_same);
  if (replace && !is_disk)
    erase_if([&](const Part& part) { return part.name == name && !part.is_new && !is_same(part.text); });
  if (exists) return {};
  if (!others.empty() && !list_.names_repeat && (!replace || is_disk))
    return std::unexpected("it exists with other settings, as " + in_json(others.front()) +
                           (is_disk ? "" : "; add --replace"));
  if (list_.has_words) {
    const bool open = is_open();
    erase_if([&](const Part& part) { return part.text == list_.no_entry || (open && part.text == "*"); });
  }
  if (is_disk) erase_if([this](const Part& part) { return part.text.starts_with(list_.removed_mark); });
  append(list_.entry_for ? list_.entry_for(value) : value);
  return {};
}

// A lower number is never chosen again anyway.
void ShareEdit::keep_highest_number(const std::vector<std::string>& removed) {
  const auto number_of = [this](std::string_view text) {
    if (text.starts_with(list_.removed_mark)) text.remove_prefix(list_.removed_mark.size());
    return parse_number<std::uint32_t>(text.substr(0, text.find_first_of(" \t"))).value_or(0);
  };
  for (const std::string& entry : removed) {
    const auto is_higher = [&](const Part& part) { return !part.removed && number_of(part.text) > number_of(entry); };
    if (std::ranges::any_of(items_, [&](const Item& item) { return std::ranges::any_of(item.parts, is_higher); }))
      continue;
    erase_if([this](const Part& part) { return part.text.starts_with(list_.removed_mark); });
    append(std::string(list_.removed_mark) + entry);
  }
}

bool ShareEdit::remove(const std::string& value) {
  const std::string name = list_.has_words ? in_lower_case(value) : value;
  const std::string name_in_value = list_.name_of(value);
  const std::vector<std::string> removed = erase_if([&](const Part& part) {
    if (part.name.empty()) return false;
    return part.name == name || part.text == value || (part.name == name_in_value && as_given(part.text) == value);
  });
  if (removed.empty()) return false;
  if (!list_.removed_mark.empty()) keep_highest_number(removed);
  if (!list_.no_entry.empty() && live_parts().empty()) append(std::string(list_.no_entry));
  return true;
}

void ShareEdit::save() {
  const auto texts_of = [this](std::size_t first, std::size_t end) {
    std::vector<std::string> texts;
    for (std::size_t i = first; i < end; ++i) {
      for (const Part& part : items_[i].parts) {
        if (!part.removed) texts.push_back(part.text);
      }
    }
    return texts;
  };
  const auto in_one_string = [this](const std::vector<std::string>& texts) {
    std::string text;
    for (std::size_t i = 0; i < texts.size(); ++i) {
      if (i > 0 && !text.ends_with('\n')) text += list_.has_words && !texts[i - 1].starts_with('#') ? ' ' : '\n';
      text += texts[i];
    }
    return in_json(text);
  };
  if (std::ranges::none_of(items_, &Item::changed)) return;
  const std::vector<std::string> added = texts_of(stored_, items_.size());
  if (!is_list_) {
    const bool becomes_list = !list_.has_words && !added.empty() && texts_of(0, stored_).empty();
    return file_.set(path_, becomes_list ? list_text(added) : in_one_string(texts_of(0, items_.size())));
  }
  for (std::size_t i = stored_; i-- > 0;) {
    if (!items_[i].changed) continue;
    TextPath path = path_;
    path.push_back(std::to_string(i));
    const std::vector<std::string> texts = texts_of(i, i + 1);
    texts.empty() ? file_.erase(path) : file_.set(path, in_one_string(texts));
  }
  std::string lines;
  for (const std::string& text : added) append_item(lines, "           " + in_json(text), ",\n");
  if (!lines.empty()) file_.append(path_, lines);
}

}  // namespace hapair::cli
