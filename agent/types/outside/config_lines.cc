#include "agent/types/outside/config_lines.h"

#include <fmt/core.h>
#include <sstream>
#include "agent/base/os/text.h"

namespace hapair::cli::outside {
namespace {

constexpr std::string_view kDisabledMark = "# Disabled by hapair prepare: ";

std::string before_comment(const std::string& text, std::string_view marks) {
  bool quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') quoted = !quoted;
    if (!quoted && marks.contains(text[i]) && (i == 0 || text[i - 1] == ' ' || text[i - 1] == '\t'))
      return text.substr(0, i);
  }
  return text;
}

}  // namespace

std::vector<ConfigLine> plain_lines(const std::string& content) {
  std::vector<ConfigLine> lines;
  std::istringstream stream(content);
  std::size_t number = 0;
  for (std::string line; std::getline(stream, line);) {
    ++number;
    if (!trimmed(line).empty()) lines.push_back({number, number, std::string(trimmed(line))});
  }
  return lines;
}

std::vector<ConfigLine> continued_lines(const std::string& content, Syntax syntax) {
  const std::string_view marks = syntax == Syntax::exports ? "#" : "#;";
  std::vector<ConfigLine> lines;
  for (ConfigLine& line : plain_lines(content)) {
    if (syntax == Syntax::exports) line.text = before_comment(line.text, marks);
    if (!lines.empty() && lines.back().last + 1 == line.first && lines.back().text.ends_with('\\')) {
      lines.back().text.pop_back();
      lines.back().text += (syntax == Syntax::samba ? "" : " ") + line.text;
      lines.back().last = line.last;
    } else if (!line.text.empty() && !marks.contains(line.text.front())) {
      lines.push_back(line);
    }
  }
  return lines;
}

Repair commenting_out(const std::string& file, std::size_t first, std::size_t last) {
  const auto edit = [first, last](const std::string& content) {
    std::istringstream stream(content);
    std::string edited;
    std::size_t number = 0;
    for (std::string line; std::getline(stream, line);) {
      ++number;
      const bool is_active = !trimmed(line).empty() && !line.starts_with(kDisabledMark);
      edited += fmt::format("{}{}\n", number >= first && number <= last && is_active ? kDisabledMark : "", line);
    }
    return edited;
  };
  return {.what = "comment out the lines of " + file + " that use a pool's storage", .file = file, .edit = edit};
}

std::string line_title(const std::string& file, const ConfigLine& line) {
  return fmt::format("line {} of {}", line.first, file);
}

bool has_option(const std::string& options, const std::string& name) {
  const std::string list = "," + options + ",";
  return list.contains("," + name + ",") || list.contains("," + name + "=");
}

}  // namespace hapair::cli::outside
