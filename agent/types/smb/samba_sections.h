// Reads the text of a Samba configuration. Pure.
#pragma once

#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "agent/types/smb/smb_settings.h"

namespace hapair::files {

// A line's name, in lower case and without spaces, and its value. Both are empty if it is no setting.
std::pair<std::string, std::string> setting_in(const std::string& line);
// `words` are in lower case.
bool is_one_of(const std::string& word, std::initializer_list<std::string_view> words);
// For the value of a boolean setting.
bool is_off(const std::string& value);
// Samba ignores case and spaces.
bool is_same_section(const std::string& one, const std::string& other);

struct SambaSection {
  std::string name;                             // "global" for each global section
  std::vector<std::string> lines{};             // its own settings
  std::map<std::string, std::string> values{};  // by setting_in()'s name

  [[nodiscard]] bool is_global() const { return name == "global"; }
  // Empty if it is not set.
  [[nodiscard]] std::string value(const std::string& key) const;
};
using SambaSections = std::vector<SambaSection>;

// As a file without comments has them. The first is global, and a name may be repeated.
SambaSections written_sections(const std::string& text);
// From the output of testparm, which omits defaults. The first is global, and each share has the values it inherits.
SambaSections effective_sections(const std::string& parsed);
// These return null if there is none.
const SmbShare* own_share(const SmbServer& server, const std::string& section);
const SambaSection* find_section(const SambaSections& sections, const std::string& name);

}  // namespace hapair::files
