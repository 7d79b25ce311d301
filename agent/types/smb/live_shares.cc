#include "agent/types/smb/live_shares.h"

#include <map>
#include "agent/types/smb/samba_config.h"

namespace hapair::files {
namespace {

struct Section {
  std::string lines;
  std::string rights;  // the lines that decide what its open files allow
};

std::map<std::string, Section> sections_in(const std::string& text) {
  std::map<std::string, Section> sections;
  std::string name;
  for (const std::string& line : entries_of(text)) {
    if (line.starts_with('[') && line.ends_with(']')) name = line.substr(1, line.size() - 2);
    sections[name].lines += line + "\n";
    if (line.starts_with("path") || line.starts_with("read only") || line.starts_with("write list") ||
        line.starts_with("available"))
      sections[name].rights += line + "\n";
  }
  return sections;
}

void disconnect_refused_hosts(const Settings& settings) {
  constexpr std::size_t kPeerColumn = 3;
  std::vector<std::string> peers;
  const std::string table = Child({"ss", "-Htn", "state", "established", "sport = :445"}).wait().value_or("");
  for (const std::string& line : entries_of(table)) {
    if (const std::vector<std::string> words = split_trimmed(line, " \t"); words.size() > kPeerColumn)
      peers.push_back(words[kPeerColumn].substr(0, words[kPeerColumn].rfind(':')));
  }
  for (const std::string& peer : entries_of(refused_addresses(settings, peers)))
    Changes().run({"smbcontrol", "smbd", "kill-client-ip", peer});
}

}  // namespace

ShareChanges share_changes(const std::string& applied, const std::string& wanted) {
  ShareChanges changes;
  std::map<std::string, Section> next = sections_in(wanted);
  for (const auto& [name, old] : sections_in(applied)) {
    if (old.lines == next[name].lines) continue;
    if (name == "global") {
      changes.global = true;
    } else {
      (old.rights == next[name].rights ? changes.rechecked : changes.closed).push_back(name);
    }
  }
  return changes;
}

void reload_samba(const Settings& settings, const std::string& applied, const std::string& wanted, Changes& changes) {
  changes.run({"smbcontrol", "smbd", "reload-config"});
  const ShareChanges changed = share_changes(applied, wanted);
  if (changed.global) disconnect_refused_hosts(settings);
  for (const std::string& name : changed.closed) changes.run({"smbcontrol", "smbd", "close-share", "--", name});
  for (const std::string& name : changed.rechecked)
    changes.run({"smbcontrol", "smbd", "close-denied-share", "--", name});
}

}  // namespace hapair::files
