// Locates the keys of a configuration file for messages. nlohmann/json keeps no positions.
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
// The line and column of the byte at offset `at`.
Position position_in(std::string_view text, std::size_t at);

class Positions {
 public:
  Positions() = default;
  // `json` must be valid. It may contain comments.
  explicit Positions(std::string_view json);

  // The position of a path such as "pools[0].resources[1].type", or of its nearest existing ancestor.
  [[nodiscard]] Position at(std::string_view path) const;

  // Keys are looked for below `path` first.
  void prefer_section(const std::string& path) { section_ = path + "."; }

  // A key that occurs twice in one object. The parser would silently keep only the last.
  struct Repeated {
    std::string path;
    Position first;
  };
  [[nodiscard]] const std::vector<Repeated>& repeated() const { return repeated_; }

 private:
  std::map<std::string, Position, std::less<>> places_;  // "" is the root object
  std::vector<Repeated> repeated_;
  std::string section_;
};

}  // namespace hapair::ccm
