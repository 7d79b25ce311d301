// Reads a JSON configuration and reports all its errors at once, in the form that editors parse: "hapair.json:12:5:
// ccm.pace_ms: found 0; allowed: ...". Comments and trailing commas are allowed. An unknown key is an error, because a
// misspelled limit would be ignored.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "ccm/base/time.h"
#include "ccm/config/keys.h"
#include "ccm/config/positions.h"

namespace hapair::ccm {

inline constexpr std::size_t kMaxConfigBytes = 8U << 20;

// The known word closest to `word`; empty if none is close.
std::string nearest_word(std::string_view word, const std::vector<std::string>& known);

// A file name, and the positions of its keys.
class ConfigSource {
 public:
  ConfigSource() = default;
  explicit ConfigSource(std::string file, Positions positions = {})
      : file_(std::move(file)), positions_(std::move(positions)) {}
  void prefer_section(const std::string& path) { positions_.prefer_section(path); }
  [[nodiscard]] const std::string& file() const { return file_; }
  [[nodiscard]] const Positions& positions() const { return positions_; }
  // "hapair.json:12:5", or only the file name if the position is unknown.
  [[nodiscard]] std::string place(std::string_view key) const;
  // "hapair.json:12:5: KEY: SENTENCE".
  [[nodiscard]] std::string remark(const std::string& key, const std::string& sentence) const;

 private:
  std::string file_;
  Positions positions_;
};

// Everything that is wrong with one file, in the order in which it was found.
class ConfigProblems {
 public:
  explicit ConfigProblems(std::string file) : source_(std::move(file)) {}
  explicit ConfigProblems(ConfigSource source) : source_(std::move(source)) {}
  void add(const std::string& key, const std::string& found, const std::string& allowed);
  // For a problem that involves several keys.
  void add_sentence(const std::string& key, const std::string& sentence);
  // For a syntax error, which has no key.
  void add_at(Position place, const std::string& sentence);
  void prefer_section(const std::string& path) { source_.prefer_section(path); }
  [[nodiscard]] bool empty() const { return lines_.empty(); }
  [[nodiscard]] const std::vector<std::string>& lines() const { return lines_; }
  [[nodiscard]] const ConfigSource& source() const { return source_; }

 private:
  ConfigSource source_;
  std::vector<std::string> lines_;
};

// For a default or limit that depends on other keys.
struct Derived {
  std::optional<double> fallback{};
  std::optional<double> min{};
  std::optional<double> max{};
};

// One object of the document. Each getter marks its key as known, and finish() reports the others.
class ConfigObject {
 public:
  ConfigObject(const nlohmann::json* object, std::string path, ConfigProblems& problems);

  [[nodiscard]] bool has(std::string_view key) const;
  // The path of a key for a message: "pools[0].resources[1].type".
  [[nodiscard]] std::string path(std::string_view key) const;

  [[nodiscard]] const KeyDefinition& definition(std::string_view key) const { return definition_of(path(key)); }

  // These take the default and the limits from the key's definition. A number without a default is required.
  std::string text(std::string_view key) { return text(key, std::string(definition(key).text)); }
  bool boolean(std::string_view key) { return boolean(key, definition(key).number == 1); }
  template <class Integer>
  Integer integer(std::string_view key, const Derived& derived = {}) {
    return static_cast<Integer>(defined_integer(key, derived));
  }
  Duration milliseconds(std::string_view key, const Derived& derived = {});
  // `words` are in the order of the enum. Without any default, the key is required.
  template <class Enum>
  Enum choice(std::string_view key, std::span<const std::string_view> words, std::optional<Enum> fallback = {}) {
    return static_cast<Enum>(
        choice(key, fallback ? static_cast<std::size_t>(*fallback) : default_among(key, words), words));
  }

  std::string text(std::string_view key, std::optional<std::string> fallback);  // no fallback: the key is required
  bool boolean(std::string_view key, bool fallback);
  std::int64_t integer(std::string_view key, std::optional<std::int64_t> fallback, std::int64_t min, std::int64_t max);
  // A count of milliseconds, fractions allowed, or a string such as "30s"; the key ends in "_ms".
  Duration milliseconds(std::string_view key, std::optional<double> fallback_ms, double min_ms, double max_ms);
  // Returns an index into the words, or 0 after an error.
  std::size_t choice(std::string_view key, std::optional<std::size_t> fallback,
                     std::span<const std::string_view> words);
  // A member object. If it is missing, an empty one, whose getters return their defaults.
  ConfigObject object(std::string_view key, bool required);
  // The objects of an array; any other element is reported as an error.
  std::vector<ConfigObject> objects(std::string_view key, bool required);
  std::vector<std::string> texts(std::string_view key);
  // A member object whose values are all strings, numbers or booleans, as text (parameters of an agent).
  // With `with_lists`, a list of strings becomes one string, with a line for each.
  std::vector<std::pair<std::string, std::string>> text_map(std::string_view key, bool with_lists = false);
  // Skips a key that another reader of the same file understands.
  void leave(std::string_view key);

  // Reports each unknown key, with the nearest known one.
  void finish();
  ConfigProblems& problems() { return *problems_; }

 private:
  std::int64_t defined_integer(std::string_view key, const Derived& derived);
  [[nodiscard]] std::optional<std::size_t> default_among(std::string_view key,
                                                         std::span<const std::string_view> words) const;
  const nlohmann::json* find(std::string_view key);
  void required_missing(std::string_view key, const std::string& allowed);

  const nlohmann::json* object_;
  std::string path_;
  ConfigProblems* problems_;
  std::set<std::string, std::less<>> known_;
};

// The whole file as an object. It must outlive the ConfigObjects that refer to it.
struct Document {
  std::shared_ptr<const nlohmann::json> root;
  ConfigProblems problems;           // duplicate keys; readers add their own problems
  std::vector<std::string> nodes{};  // both names, this node's first; empty unless the file has "nodes"
};
// Fails if the file cannot be read or is not a JSON object. `node` chooses the section of a shared file; see
// select_node().
std::expected<Document, ConfigProblems> load_document(const std::string& file, const std::string& node = {});

}  // namespace hapair::ccm
