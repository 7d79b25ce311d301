// Where each key of a configuration file stands, for its messages: nlohmann/json keeps no places.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace hapair::ccm {

struct Position {
  std::size_t line = 0;    // from 1; 0: not known
  std::size_t column = 0;  // from 1, in characters
  bool operator==(const Position&) const = default;
};
// The place of byte `at`, from 0.
Position position_in(std::string_view text, std::size_t at);

class Positions {
 public:
  Positions() = default;
  // `json` was parsed already: it is whole, with comments or without.
  explicit Positions(std::string_view json);

  // Of a key or an element as messages name it ("pools[0].resources[1].type"); where it is not there, of what it would
  // be in.
  [[nodiscard]] Position at(std::string_view path) const;

  // Keys are looked for below `path` first.
  void prefer_section(const std::string& path) { section_ = path + "."; }

  // A key that stands twice in one object, of which a parser keeps only the last: half of what was written would be
  // lost without a word.
  struct Repeated {
    std::string path;
    Position first;
  };
  [[nodiscard]] const std::vector<Repeated>& repeated() const { return repeated_; }

 private:
  std::map<std::string, Position, std::less<>> places_;  // "": the object at the top
  std::vector<Repeated> repeated_;
  std::string section_;
};

}  // namespace hapair::ccm
