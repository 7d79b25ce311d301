#include "agent/types/outside/samba_shares.h"

#include <fmt/core.h>
#include <sys/utsname.h>
#include <algorithm>
#include <map>
#include <set>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"

namespace hapair::cli::outside {
namespace {

struct Section {
  NodeShare share;
  std::map<std::string, std::string> settings{};
  std::map<std::string, std::string> defaults{};  // the global settings above it
};

// Samba ignores case and spaces in a key, and knows some under two names.
std::string primary_key(std::string_view typed) {
  std::string key = in_lower_case(std::string(typed));
  std::erase_if(key, [](char letter) { return letter == ' ' || letter == '\t'; });
  if (key == "directory") return "path";
  return key == "printok" ? "printable" : key;
}

bool is_switched_on(const std::string& value) {
  return !std::set<std::string>{"no", "false", "off", "0"}.contains(in_lower_case(value));
}

// %h and %L are the node's name. The other variables depend on the client, so every file that they could name counts.
std::vector<std::string> files_named(const std::string& included) {
  if (!included.contains('%')) return {included};
  utsname system{};
  ::uname(&system);
  const std::string host = system.nodename;
  std::string pattern = included;
  for (std::size_t at = pattern.find('%'); at != std::string::npos; at = pattern.find('%', at + 1)) {
    const std::string variable = pattern.substr(at, 2);
    const std::string name = host.substr(0, host.find('.'));
    pattern.replace(at, 2, variable == "%h" ? name : variable == "%L" ? in_lower_case(name) : "*");
  }
  std::vector<std::string> found = paths_matching(pattern);
  std::erase_if(found, [](const std::string& path) { return path.contains(".before-hapair"); });
  return found;
}

// An included file is read in place, so it continues the section that names it.
class SectionReader {
 public:
  void read(const std::string& file) {
    if (!open_files_.insert(file).second) return;
    for (const ConfigLine& line : continued_lines(settings_in(file), Syntax::samba)) {
      if (line.text.starts_with('[')) {
        begin(std::string(trimmed(line.text.substr(1, line.text.find(']') - 1))), file, line);
      } else if (const std::string included = take(file, line); included.starts_with('/')) {
        for (const std::string& each : files_named(included)) read(each);
      }
    }
    open_files_.erase(file);
  }

  // `net usershare` and ZFS's sharesmb write a file for each share.
  void read_user_share(const std::string& name) {
    const std::string file = fmt::format("{}/{}", kUserShares, name);
    current_ = sections_.size();
    sections_.push_back({{name, file}});
    for (const ConfigLine& line : plain_lines(settings_in(file))) take(file, line);
  }

  [[nodiscard]] std::vector<Section> shares() const {
    std::vector<Section> found(sections_.begin() + 1, sections_.end());
    for (Section& each : found) each.settings.insert(each.defaults.begin(), each.defaults.end());
    return found;
  }

 private:
  [[nodiscard]] std::size_t index_of(const std::string& name) const {
    const auto name_of = [](const Section& each) { return in_lower_case(each.share.name); };
    return static_cast<std::size_t>(std::ranges::find(sections_, in_lower_case(name), name_of) - sections_.begin());
  }

  void begin(const std::string& name, const std::string& file, const ConfigLine& line) {
    current_ = index_of(name);
    if (current_ == sections_.size())
      sections_.push_back({{name, file, line}, {}, sections_[0].settings});
    else
      sections_[current_].share.scattered = true;
  }

  // Returns the file that the line includes, if any.
  std::string take(const std::string& file, const ConfigLine& line) {
    const std::size_t equals = line.text.find('=');
    if (equals == std::string::npos) return {};
    const std::string key = primary_key(line.text.substr(0, equals));
    std::string value(trimmed(line.text.substr(equals + 1)));
    Section& section = sections_[current_];
    section.share.scattered |= key == "include" || file != section.share.file;
    section.share.lines.last = line.last;
    if (key == "include") return value;
    if (const std::size_t source = key == "copy" ? index_of(value) : current_;
        source != current_ && source < sections_.size()) {
      sections_[source].share.copied_by = section.share.name;
      section.settings.insert(sections_[source].settings.begin(), sections_[source].settings.end());
    }
    section.settings[key] = std::move(value);
    return {};
  }

  std::vector<Section> sections_{{{"global", ""}}};
  std::size_t current_ = 0;
  std::set<std::string> open_files_;
};

std::string path_of(Section& section) {
  std::string path = section.settings["path"];
  std::erase(path, '"');
  const std::string& name = section.share.name;
  if (in_lower_case(name) == "homes") return path.empty() ? "%H" : path;
  for (std::size_t at = path.find("%S"); at != std::string::npos; at = path.find("%S", at + name.size()))
    path.replace(at, 2, name);
  return path;
}

}  // namespace

std::vector<NodeShare> node_shares() {
  SectionReader reader;
  reader.read("/etc/samba/smb.conf");
  for (const std::string& name : names_in(std::string(kUserShares))) reader.read_user_share(name);
  std::vector<NodeShare> shares;
  for (Section& section : reader.shares()) {
    section.settings.try_emplace("printable", "no");
    if (!is_switched_on(section.settings["available"]) || !is_switched_on(section.settings["-valid"]) ||
        is_switched_on(section.settings["printable"]))
      continue;
    section.share.path = path_of(section);
    shares.push_back(std::move(section.share));
  }
  return shares;
}

}  // namespace hapair::cli::outside
