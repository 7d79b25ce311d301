#include "ccm/config/positions.h"

#include <algorithm>
#include <utility>

#include "ccm/config/json_tokens.h"

namespace hapair::ccm {
namespace {

constexpr std::size_t kDeepest = 32;  // deeper keys get the position of their ancestor

bool starts_character(char c) { return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U; }

// Counts on from the previous offset, because a generated file may be one long line.
class Cursor {
 public:
  explicit Cursor(std::string_view text) : text_(text) {}

  Position advance_to(std::size_t offset) {
    for (; at_ < std::min(offset, text_.size()); ++at_) {
      if (starts_character(text_[at_])) ++position_.column;
      if (text_[at_] == '\n') position_ = {position_.line + 1, 1};
    }
    return position_;
  }

 private:
  std::string_view text_;
  std::size_t at_ = 0;
  Position position_{1, 1};
};

// An object or list that has begun.
struct Level {
  std::string path;
  bool is_list = false;
  std::size_t items = 0;
};

}  // namespace

Position position_in(std::string_view text, std::size_t at) { return Cursor(text).advance_to(at); }

Positions::Positions(std::string_view json) {
  Cursor cursor(json);
  std::vector<Level> open;
  std::string path;  // of the next value
  bool begins_item = false;
  Token token = next_token(json, 0);
  places_[""] = cursor.advance_to(token.begin);
  for (; !token.text.empty(); token = next_token(json, token.end())) {
    if (token.is_one_of("}]")) {
      open.pop_back();
    } else if (begins_item) {
      Level& level = open.back();
      path = level.is_list ? level.path + "[" + std::to_string(level.items++) + "]"
                           : level.path + (level.path.empty() ? "" : ".") + token.string_value().value_or("");
      const Position place = cursor.advance_to(token.begin);
      // The parser keeps the last of two equal keys.
      if (const auto [known, is_new] = places_.try_emplace(path, place); !is_new && !level.is_list)
        repeated_.push_back({path, std::exchange(known->second, place)});
    }
    if (token.is_one_of("{[")) open.push_back({open.size() < kDeepest ? path : open.back().path, token.is_one_of("[")});
    begins_item = token.is_one_of("{[,");
  }
}

Position Positions::at(std::string_view path) const {
  while (true) {
    if (const auto it = places_.find(section_ + std::string(path)); it != places_.end()) return it->second;
    if (const auto it = places_.find(path); it != places_.end()) return it->second;
    if (path.empty()) return {};
    const std::size_t end = path.find_last_of(".[");
    path = path.substr(0, end == std::string_view::npos ? 0 : end);
  }
}

}  // namespace hapair::ccm
