#include "ccm/config/document.h"

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "ccm/base/escape.h"
#include "ccm/base/fd.h"
#include "ccm/base/join.h"
#include "ccm/config/plain_json.h"
#include "ccm/config/shared_file.h"

namespace hapair::ccm {
namespace {

const nlohmann::json kEmptyObject = nlohmann::json::object();

// The value, shortened to one line.
std::string shown(const nlohmann::json& value) {
  std::string text = value.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  constexpr std::size_t kLongest = 60;
  if (text.size() > kLongest) text = text.substr(0, kLongest) + "...";
  return text;
}

std::string plain(double value) {
  if (value == std::floor(value)) return std::to_string(static_cast<std::int64_t>(value));
  std::string text = std::to_string(value);
  text.erase(text.find_last_not_of('0') + 1);
  return text;
}

std::string small_letters(std::string_view text) {
  std::string out(text);
  std::ranges::transform(out, out.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; });
  return out;
}

std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  for (std::size_t j = 0; j <= b.size(); ++j) row[j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::size_t diagonal = row[0];
    row[0] = i;
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t above = row[j];
      row[j] = std::min({row[j] + 1, row[j - 1] + 1, diagonal + (a[i - 1] == b[j - 1] ? 0 : 1)});
      diagonal = above;
    }
  }
  return row[b.size()];
}

// Suggests a missing comma, which nlohmann/json reports as a missing bracket.
std::string hint_at(const std::string& text, std::size_t at, const std::string& error) {
  const char found = at < text.size() ? text[at] : '\0';
  const bool ends_early = error.ends_with("expected '}'") || error.ends_with("expected ']'");
  return ends_early && found != '\0' ? ", or a comma before it" : "";
}

}  // namespace

std::string nearest_word(std::string_view word, const std::vector<std::string>& known) {
  std::string nearest;
  std::size_t best = 4;  // a suggestion at this edit distance or more would only confuse
  for (const std::string& candidate : known) {
    const std::size_t distance = edit_distance(small_letters(word), small_letters(candidate));
    if (distance < best && distance * 2 <= std::max(word.size(), candidate.size())) {
      best = distance;
      nearest = candidate;
    }
  }
  return nearest;
}

std::string ConfigSource::place(std::string_view key) const {
  const Position at = positions_.at(key);
  if (at.line == 0) return file_;
  return file_ + ":" + std::to_string(at.line) + ":" + std::to_string(at.column);
}

std::string ConfigSource::remark(const std::string& key, const std::string& sentence) const {
  return escaped(place(key) + ": " + (key.empty() ? "" : key + ": ") + sentence);
}

void ConfigProblems::add(const std::string& key, const std::string& found, const std::string& allowed) {
  add_sentence(key, "found " + found + "; allowed: " + allowed);
}

void ConfigProblems::add_sentence(const std::string& key, const std::string& sentence) {
  lines_.push_back(source_.remark(key, sentence));
}

void ConfigProblems::add_at(Position place, const std::string& sentence) {
  lines_.push_back(escaped(source_.file() + ":" + std::to_string(place.line) + ":" + std::to_string(place.column) +
                           ": " + sentence));
}

ConfigObject::ConfigObject(const nlohmann::json* object, std::string path, ConfigProblems& problems)
    : object_(object), path_(std::move(path)), problems_(&problems) {}

std::string ConfigObject::path(std::string_view key) const {
  return path_.empty() ? std::string(key) : path_ + "." + std::string(key);
}

bool ConfigObject::has(std::string_view key) const { return object_->contains(std::string(key)); }

const nlohmann::json* ConfigObject::find(std::string_view key) {
  known_.emplace(key);
  const auto it = object_->find(std::string(key));
  return it == object_->end() ? nullptr : &*it;
}

void ConfigObject::leave(std::string_view key) { known_.emplace(key); }

void ConfigObject::required_missing(std::string_view key, const std::string& allowed) {
  problems_->add(path(key), "nothing", allowed + " (this key is required)");
}

std::int64_t ConfigObject::defined_integer(std::string_view key, const Derived& derived) {
  const KeyDefinition& defined = definition(key);
  const auto whole = [](double value) { return static_cast<std::int64_t>(value); };
  const std::optional<double> fallback = derived.fallback ? derived.fallback : defined.number;
  return integer(key, fallback.transform(whole), whole(derived.min.value_or(defined.min)),
                 whole(derived.max.value_or(defined.max)));
}

Duration ConfigObject::milliseconds(std::string_view key, const Derived& derived) {
  const KeyDefinition& defined = definition(key);
  return milliseconds(key, derived.fallback ? derived.fallback : defined.number, derived.min.value_or(defined.min),
                      derived.max.value_or(defined.max));
}

std::optional<std::size_t> ConfigObject::default_among(std::string_view key,
                                                       std::span<const std::string_view> words) const {
  const auto found = std::ranges::find(words, definition(key).text);
  return found == words.end() ? std::nullopt : std::optional(static_cast<std::size_t>(found - words.begin()));
}

std::string ConfigObject::text(std::string_view key, std::optional<std::string> fallback) {
  const nlohmann::json* value = find(key);
  if (value == nullptr) {
    if (!fallback) required_missing(key, "a string");
    return fallback.value_or("");
  }
  if (!value->is_string() || (value->get_ref<const std::string&>().empty() && (!fallback || !fallback->empty()))) {
    problems_->add(path(key), shown(*value), "a non-empty string");
    return fallback.value_or("");
  }
  return value->get<std::string>();
}

bool ConfigObject::boolean(std::string_view key, bool fallback) {
  const nlohmann::json* value = find(key);
  if (value == nullptr) return fallback;
  if (!value->is_boolean()) {
    problems_->add(path(key), shown(*value), "true or false");
    return fallback;
  }
  return value->get<bool>();
}

std::int64_t ConfigObject::integer(std::string_view key, std::optional<std::int64_t> fallback, std::int64_t min,
                                   std::int64_t max) {
  const std::string allowed = "a whole number from " + std::to_string(min) + " to " + std::to_string(max);
  const nlohmann::json* value = find(key);
  if (value == nullptr) {
    if (!fallback) required_missing(key, allowed);
    return fallback.value_or(min);
  }
  // Also accept "8080" and 8080.0, which templating tools produce.
  const auto quoted = value->is_string() ? quoted_number(value->get_ref<const std::string&>()) : std::nullopt;
  const double real = value->is_number_float() ? value->get<double>() : quoted.value_or(std::nan(""));
  if (real >= static_cast<double>(min) && real <= static_cast<double>(max) && real == std::floor(real))
    return static_cast<std::int64_t>(real);
  const bool fits =
      value->is_number_integer() &&
      (!value->is_number_unsigned() || value->get<std::uint64_t>() <= static_cast<std::uint64_t>(INT64_MAX));
  if (!fits || value->get<std::int64_t>() < min || value->get<std::int64_t>() > max) {
    problems_->add(path(key), shown(*value), allowed);
    return fallback.value_or(min);
  }
  return value->get<std::int64_t>();
}

Duration ConfigObject::milliseconds(std::string_view key, std::optional<double> fallback_ms, double min_ms,
                                    double max_ms) {
  const std::string allowed = "milliseconds, a number from " + plain(min_ms) + " to " + plain(max_ms);
  const auto as_duration = [](double ms) { return Duration(static_cast<std::int64_t>(std::llround(ms * 1e6))); };
  const nlohmann::json* value = find(key);
  if (value == nullptr) {
    if (!fallback_ms) required_missing(key, allowed);
    return as_duration(fallback_ms.value_or(min_ms));
  }
  const auto quoted = value->is_string() ? quoted_milliseconds(value->get_ref<const std::string&>()) : std::nullopt;
  const double ms = value->is_number() ? value->get<double>() : quoted.value_or(std::nan(""));
  if (!(ms >= min_ms && ms <= max_ms)) {
    const bool unreadable = value->is_string() && !quoted;
    problems_->add(path(key), shown(*value),
                   allowed + (unreadable ? R"(, or a time such as "30s" in ms, s, min, h or d)" : ""));
    return as_duration(fallback_ms.value_or(min_ms));
  }
  return as_duration(ms);
}

std::size_t ConfigObject::choice(std::string_view key, std::optional<std::size_t> fallback,
                                 std::span<const std::string_view> words) {
  std::string allowed = "one of";
  for (std::size_t i = 0; i < words.size(); ++i) allowed += (i == 0 ? " \"" : ", \"") + std::string(words[i]) + "\"";
  const nlohmann::json* value = find(key);
  if (value == nullptr) {
    if (!fallback) required_missing(key, allowed);
    return fallback.value_or(0);
  }
  if (value->is_string()) {
    const auto it = std::ranges::find(words, std::string_view(value->get_ref<const std::string&>()));
    if (it != words.end()) return static_cast<std::size_t>(it - words.begin());
  }
  if (value->is_string()) {
    const std::string nearest = nearest_word(value->get_ref<const std::string&>(), {words.begin(), words.end()});
    if (!nearest.empty()) allowed += "; did you mean \"" + nearest + "\"?";
  }
  problems_->add(path(key), shown(*value), allowed);
  return fallback.value_or(0);
}

ConfigObject ConfigObject::object(std::string_view key, bool required) {
  const nlohmann::json* value = find(key);
  if (value == nullptr && required) required_missing(key, "an object");
  if (value != nullptr && !value->is_object()) {
    problems_->add(path(key), shown(*value), "an object: { ... }");
    value = nullptr;
  }
  return {value != nullptr ? value : &kEmptyObject, path(key), *problems_};
}

std::vector<ConfigObject> ConfigObject::objects(std::string_view key, bool required) {
  std::vector<ConfigObject> out;
  const nlohmann::json* value = find(key);
  if (value == nullptr) {
    if (required) required_missing(key, "an array of objects");
    return out;
  }
  if (!value->is_array()) {
    problems_->add(path(key), shown(*value), "an array of objects: [ {...}, ... ]");
    return out;
  }
  for (std::size_t i = 0; i < value->size(); ++i) {
    const std::string place = path(key) + "[" + std::to_string(i) + "]";
    if ((*value)[i].is_object()) {
      out.emplace_back(&(*value)[i], place, *problems_);
    } else {
      problems_->add(place, shown((*value)[i]), "an object: { ... }");
    }
  }
  return out;
}

std::vector<std::string> ConfigObject::texts(std::string_view key) {
  std::vector<std::string> out;
  const nlohmann::json* value = find(key);
  if (value == nullptr) return out;
  const bool all_text =
      value->is_array() && std::ranges::all_of(*value, [](const nlohmann::json& item) { return item.is_string(); });
  if (!all_text) {
    problems_->add(path(key), shown(*value), "an array of strings: [\"...\", ...]");
    return out;
  }
  for (const auto& item : *value) out.push_back(item.get<std::string>());
  return out;
}

std::vector<std::pair<std::string, std::string>> ConfigObject::text_map(std::string_view key, bool with_lists) {
  std::vector<std::pair<std::string, std::string>> out;
  const nlohmann::json* value = find(key);
  if (value == nullptr) return out;
  if (!value->is_object()) {
    problems_->add(path(key), shown(*value), "an object of names and values");
    return out;
  }
  for (const auto& [name, item] : value->items()) {
    if (item.is_string()) {
      out.emplace_back(name, item.get<std::string>());
    } else if (item.is_number() || item.is_boolean()) {
      out.emplace_back(name, item.dump());
    } else if (with_lists && item.is_array()) {
      std::string& lines = out.emplace_back(name, "").second;
      for (const nlohmann::json& line : item) {
        if (line.is_string() && !line.get_ref<const std::string&>().contains('\n')) {
          append_item(lines, line.get_ref<const std::string&>(), "\n");
        } else {
          problems_->add(path(key) + "." + name, shown(line), "a list of strings without line breaks");
        }
      }
    } else {
      problems_->add(path(key) + "." + name, shown(item), "a string, a number, true or false");
    }
  }
  return out;
}

void ConfigObject::finish() {
  for (const auto& [name, item] : object_->items()) {
    if (known_.contains(name)) continue;
    const std::string nearest = nearest_word(name, {known_.begin(), known_.end()});
    std::string sentence = "unknown key";
    if (!nearest.empty()) sentence.append(" (did you mean \"").append(nearest).append("\"?)");
    sentence.append("; allowed here: ").append(joined(known_));
    problems_->add_sentence(path(name), sentence);
  }
}

std::expected<Document, ConfigProblems> load_document(const std::string& file, const std::string& node) {
  ConfigProblems problems(file);
  auto content = read_file(file, kMaxConfigBytes);
  if (!content) {
    problems.add_sentence("", "the configuration cannot be read (" + content.error() + ")");
    return std::unexpected(problems);
  }
  auto json = plain_json(*content);
  if (!json) {
    problems.add_at(position_in(*content, json.error().at), json.error().sentence);
    return std::unexpected(problems);
  }
  *content = std::move(*json);
  try {
    const auto root = std::make_shared<nlohmann::json>(nlohmann::json::parse(*content, nullptr, true, true));
    Document document{root, ConfigProblems(ConfigSource(file, Positions(*content)))};
    if (!document.root->is_object()) {
      document.problems.add_sentence(
          "", "found " + shown(*document.root) + " at the top level; allowed: one JSON object { ... }");
      return std::unexpected(document.problems);
    }
    for (const auto& [path, first] : document.problems.source().positions().repeated()) {
      document.problems.add(path, "a duplicate key (first on line " + std::to_string(first.line) + ")",
                            "each key once per object");
    }
    if (!root->contains("nodes")) return document;
    const std::optional<std::string> selected = select_node(*root, node, document.problems);
    if (!selected) return std::unexpected(document.problems);
    document.problems.prefer_section("nodes." + *selected);
    document.nodes = {*selected, (*root)["partner"]};
    return document;
  } catch (const nlohmann::json::parse_error& error) {
    std::string what = error.what();
    if (const std::size_t detail = what.find("syntax error"); detail != std::string::npos) what.erase(0, detail);
    const std::size_t at = error.byte == 0 ? 0 : error.byte - 1;  // the last byte that was read
    problems.add_at(position_in(*content, at), what + hint_at(*content, at, what));
    return std::unexpected(problems);
  } catch (const nlohmann::json::exception& error) {
    // Extract the number from "[...] number overflow parsing '1e999'".
    const std::string what = error.what();
    const std::size_t quote = what.find('\'');
    const std::string number = quote == std::string::npos ? "" : what.substr(quote + 1, what.rfind('\'') - quote - 1);
    problems.add_at(position_in(*content, std::min(content->find(number), content->size())),
                    "found " + (number.empty() ? what : number) + "; allowed: a number within the range of a double");
    return std::unexpected(problems);
  }
}

}  // namespace hapair::ccm
