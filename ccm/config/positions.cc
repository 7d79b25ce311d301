#include "ccm/config/positions.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "ccm/config/plain_json.h"

namespace hapair::ccm {
namespace {

constexpr std::size_t kDeepest = 32;  // deeper keys get the position of their ancestor

bool starts_character(char c) { return (static_cast<unsigned char>(c) & 0xC0U) != 0x80U; }

// Scans valid JSON, and parses only enough to locate the keys.
class Walk {
 public:
  using Found = std::function<void(const std::string& path, Position place, bool is_key)>;
  Walk(std::string_view text, const Found& found) : text_(text), found_(&found) {}

  void run() {
    while (at_ < text_.size()) step();
  }

 private:
  struct Level {
    std::string path;
    bool array = false;
    std::size_t index = 0;  // the current array element
    std::string key;        // the current object member
    bool begins = true;     // the next token is an element, or a key
  };

  void step() {
    const char c = text_[at_];
    switch (c) {
      case '\n':
        ++line_;
        line_begin_ = ++at_;
        return;
      case ' ':
      case '\t':
      case '\r':
      case ':':
        ++at_;
        return;
      case '/':
        return skip_comment();
      case ',':
        ++at_;
        if (open_.back().array) ++open_.back().index;
        open_.back().begins = true;
        return;
      case '}':
      case ']':
        ++at_;
        open_.pop_back();
        return;
      case '{':
      case '[':
        enter(c == '[');
        ++at_;
        return;
      case '"':
        return take_text();
      default:
        begin_value();
        ++at_;
    }
  }

  // Resumes counting columns where the previous call stopped, because a generated file may be one long line.
  Position here() {
    if (counted_ < line_begin_) {
      counted_ = line_begin_;
      column_ = 1;
    }
    column_ +=
        static_cast<std::size_t>(std::ranges::count_if(text_.substr(counted_, at_ - counted_), starts_character));
    counted_ = at_;
    return {line_, column_};
  }

  [[nodiscard]] std::string path_here() const {
    if (open_.empty()) return "";
    const Level& level = open_.back();
    if (level.array) return level.path + "[" + std::to_string(level.index) + "]";
    return level.path.empty() ? level.key : level.path + "." + level.key;
  }
  void begin_value() {
    const bool is_element = !open_.empty() && open_.back().array && std::exchange(open_.back().begins, false);
    if (open_.empty() || is_element) (*found_)(path_here(), here(), false);
  }
  void enter(bool array) {
    begin_value();
    open_.push_back({.path = open_.size() < kDeepest ? path_here() : open_.back().path,
                     .array = array,
                     .index = 0,
                     .key = {},
                     .begins = true});
  }
  void take_text() {
    const bool is_key = !open_.empty() && !open_.back().array && std::exchange(open_.back().begins, false);
    if (!is_key) begin_value();
    const Position place = here();
    const std::size_t begin = at_;
    for (++at_; text_[at_] != '"'; ++at_) {
      if (text_[at_] == '\\') ++at_;
    }
    ++at_;
    if (!is_key) return;
    open_.back().key = nlohmann::json::parse(text_.substr(begin, at_ - begin)).get<std::string>();
    (*found_)(path_here(), place, true);
  }
  void skip_comment() {
    const bool line = text_[at_ + 1] == '/';
    const std::size_t end = line ? text_.find_first_of(kCommentEnds, at_ + 2) : text_.find("*/", at_ + 2);
    const std::size_t stop = end == std::string_view::npos ? text_.size() : end + (line ? 0 : 2);
    for (; at_ < stop; ++at_) {
      if (text_[at_] != '\n') continue;
      ++line_;
      line_begin_ = at_ + 1;
    }
  }

  std::string_view text_;
  const Found* found_;
  std::size_t at_ = 0;
  std::size_t line_ = 1;
  std::size_t line_begin_ = 0;
  std::size_t counted_ = 0;
  std::size_t column_ = 1;  // of the byte `counted_`
  std::vector<Level> open_;
};

}  // namespace

Position position_in(std::string_view text, std::size_t at) {
  const std::string_view before = text.substr(0, at);
  const std::size_t line_begin = before.rfind('\n') + 1;  // npos + 1 is 0
  return {static_cast<std::size_t>(std::ranges::count(before, '\n')) + 1,
          static_cast<std::size_t>(std::ranges::count_if(before.substr(line_begin), starts_character)) + 1};
}

Positions::Positions(std::string_view json) {
  const Walk::Found found = [this](const std::string& path, Position place, bool is_key) {
    const auto [it, is_new] = places_.try_emplace(path, place);
    if (is_new || !is_key) return;
    repeated_.push_back({path, it->second});
    it->second = place;  // the parser keeps the last one
  };
  Walk(json, found).run();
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
