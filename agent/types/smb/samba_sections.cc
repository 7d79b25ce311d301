#include "agent/types/smb/samba_sections.h"

#include <algorithm>
#include "agent/base/os/text.h"
#include "ccm/base/escape.h"
#include "ccm/base/join.h"

namespace hapair::files {
namespace {

std::string without_blanks(const std::string& text) { return joined(split_trimmed(text, " \t"), ""); }

}  // namespace

std::pair<std::string, std::string> setting_in(const std::string& line) {
  const std::size_t equals = line.find('=');
  if (equals == std::string::npos) return {};
  return {in_lower_case(without_blanks(line.substr(0, equals))),
          std::string(trimmed(std::string_view(line).substr(equals + 1)))};
}

bool is_one_of(const std::string& word, std::initializer_list<std::string_view> words) {
  return std::ranges::count(words, in_lower_case(word)) > 0;
}

bool is_off(const std::string& value) { return is_one_of(value, {"no", "false", "off", "0"}); }

// case_folded() needs valid UTF-8.
bool is_same_section(const std::string& one, const std::string& other) {
  const std::string first = without_blanks(one);
  const std::string second = without_blanks(other);
  if (escaped(first + " " + second) != first + " " + second) return first == second;
  return case_folded(first) == case_folded(second);
}

std::string SambaSection::value(const std::string& key) const {
  const auto found = values.find(key);
  return found == values.end() ? "" : found->second;
}

SambaSections written_sections(const std::string& text) {
  SambaSections sections{{"global"}};
  std::string line;
  for (const std::string& part : split_trimmed(text, "\n")) {
    line += part;
    if (line.ends_with('\\')) {
      line.pop_back();
      continue;
    }
    if (line.starts_with('[')) {
      const std::string name = line.substr(1, line.find(']') - 1);
      sections.push_back({is_same_section(name, "global") || is_same_section(name, "globals") ? "global" : name});
    } else if (auto [name, value] = setting_in(line); !name.empty()) {
      sections.back().lines.push_back(line);
      sections.back().values[name] = std::move(value);
    }
    line.clear();
  }
  return sections;
}

SambaSections effective_sections(const std::string& parsed) {
  constexpr std::string_view kFirstTitle = "\n[global]\n";
  const std::size_t title = parsed.find(kFirstTitle);
  const std::string text = title == std::string::npos ? "" : parsed.substr(title + kFirstTitle.size());
  SambaSections sections = written_sections(text);
  for (std::size_t i = 1; i < sections.size(); ++i)
    sections[i].values.insert(sections.front().values.begin(), sections.front().values.end());
  return sections;
}

const SmbShare* own_share(const SmbServer& server, const std::string& section) {
  const auto found = std::ranges::find_if(
      server.shares, [&section](const SmbShare& share) { return is_same_section(share.name, section); });
  return found == server.shares.end() ? nullptr : &*found;
}

const SambaSection* find_section(const SambaSections& sections, const std::string& name) {
  const auto found =
      std::ranges::find_if(sections, [&name](const SambaSection& each) { return is_same_section(each.name, name); });
  return found == sections.end() ? nullptr : &*found;
}

}  // namespace hapair::files
