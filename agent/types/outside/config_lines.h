// Reads the lines of other programs' configuration files, and comments them out. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>
#include "agent/types/outside/node_scan.h"

namespace hapair::cli::outside {

struct ConfigLine {
  std::size_t first = 0;  // counted from 1
  std::size_t last = 0;
  std::string text;  // trimmed
};

// Without empty lines.
std::vector<ConfigLine> plain_lines(const std::string& content);
// Only in exports can a comment follow a setting, and only Samba joins two lines without a space.
enum class Syntax : std::uint8_t { exports, samba, systemd };
// Without comments. A backslash at the end continues a line.
std::vector<ConfigLine> continued_lines(const std::string& content, Syntax syntax);
// The edit keeps the numbers of all lines.
Repair commenting_out(const std::string& file, std::size_t first, std::size_t last);
// "line 3 of /etc/fstab"
std::string line_title(const std::string& file, const ConfigLine& line);
// `options` are separated by commas. One with a value counts too.
bool has_option(const std::string& options, const std::string& name);

}  // namespace hapair::cli::outside
