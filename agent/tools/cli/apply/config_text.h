// Edits the text of a configuration file, and keeps its comments and layout. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace hapair::cli {

// Object keys and decimal list indexes, from the top level down.
using TextPath = std::vector<std::string>;

// The text must be syntactically valid, and remains so if the inserted values are.
class ConfigText {
 public:
  explicit ConfigText(std::string text);

  // If each line of the original ended with CR LF, so does each new one.
  [[nodiscard]] std::string text() const;
  [[nodiscard]] bool has(const TextPath& path) const { return find(path).has_value(); }
  // The value's text; empty if the path does not exist.
  [[nodiscard]] std::string value(const TextPath& path) const;
  // The text of each item of a list, in one pass.
  [[nodiscard]] std::vector<std::string> values(const TextPath& list) const;
  // The member with its key and comments, on lines of its own and without a comma.
  [[nodiscard]] std::string member(const TextPath& path) const;

  // Replaces the value, or adds the key. The parent must exist.
  void set(const TextPath& path, std::string_view value);
  // Replaces an existing member, including its key.
  void replace_member(const TextPath& path, std::string_view member);
  // Adds lines to the end of an existing object or list.
  void append(const TextPath& path, std::string_view lines);
  // Also removes the comments above the member and on its last line.
  void erase(const TextPath& path);

 private:
  // Offsets, in the order in which they occur.
  struct Item {
    std::string key;
    std::size_t lead = 0;   // the comments above it
    std::size_t begin = 0;  // its key; in a list, its value
    std::size_t value = 0;
    std::size_t end = 0;
    std::optional<std::size_t> comma{};
    std::size_t stop = 0;  // after the comma and the comments on that line
  };

  [[nodiscard]] std::vector<Item> items_in(std::size_t container) const;
  [[nodiscard]] std::optional<Item> find(const TextPath& path) const;
  void insert_last(const TextPath& path, const std::string& text);

  std::string text_;
  bool uses_crlf_ = false;
};

}  // namespace hapair::cli
