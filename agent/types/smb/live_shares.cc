#include "agent/types/smb/live_shares.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <initializer_list>
#include <map>
#include <tuple>
#include "agent/base/os/text.h"
#include "agent/types/smb/samba_access.h"
#include "agent/types/smb/samba_config.h"
#include "agent/types/smb/samba_sections.h"

namespace hapair::files {
namespace {

std::string testparm_output(std::vector<std::string> words, const char* expected, Changes& changes) {
  words.insert(words.begin(), {"testparm", "--suppress-prompt", "--skip-logic-checks"});
  Child testparm(std::move(words));
  const auto ran = testparm.wait();
  if (!testparm.output().contains(expected)) changes.fail(ran ? "testparm gives no answer" : ran.error());
  return testparm.output();
}

// It fails if the process has ended meanwhile.
void tell_process(const std::string& process, std::vector<std::string> words) {
  words.insert(words.begin(), {"smbcontrol", process});
  Changes().run(std::move(words));
}

// `is_meant` gets the number of each session's user.
void end_sessions(const std::function<bool(const std::string&)>& is_meant, Changes& changes) {
  Child smbstatus({"smbstatus", "--numeric", "--processes"});
  std::ignore = smbstatus.ends_within(std::chrono::seconds(8));
  changes.wait(smbstatus);
  for (const std::string& line : split_trimmed(smbstatus.output(), "\n")) {
    const std::vector<std::string> words = split_trimmed(line, " \t");
    if (words.size() > 1 && parse_number<unsigned>(words[0]) && is_meant(words[1]))
      tell_process(words[0], {"shutdown"});
  }
}

// Each login gets its own copy of this section, which no reload changes.
bool is_homes(const std::string& share) { return is_same_section(share, "homes"); }

// By the client's address, the processes that serve it. A client that has not logged in yet counts too.
std::map<std::string, std::set<std::string>> connected_hosts(Changes& changes) {
  constexpr std::size_t kPeerColumn = 3;
  Child sockets({"ss", "-Htnp", "state", "established"});
  changes.wait(sockets);
  std::map<std::string, std::set<std::string>> hosts;
  for (const std::string& line : entries_of(sockets.output())) {
    const std::vector<std::string> words = split_trimmed(line, " \t");
    if (words.size() <= kPeerColumn || !line.contains("((\"smbd")) continue;
    const auto host = parse_client_host(words[kPeerColumn].substr(0, words[kPeerColumn].rfind(':')));
    if (!host) continue;
    std::set<std::string>& processes = hosts[host->text];
    for (const std::string& field : split_trimmed(line, ",")) {
      if (field.starts_with("pid=")) processes.insert(field.substr(field.find('=') + 1));
    }
  }
  return hosts;
}

// An included file may have any list that Samba knows, also for one share, so Samba judges each client.
void apply_included_hosts(const std::string& file, const SambaSections& wanted, Changes& changes) {
  const bool uses_names = wanted.front().value("hostnamelookups") == "Yes";
  for (const auto& [address, processes] : connected_hosts(changes)) {
    const std::string name = uses_names ? reverse_name(address) : "";
    const std::string answer =
        testparm_output({file, name.empty() ? address : name, address}, " connection from ", changes);
    if (!changes.ok()) return;
    std::vector<std::string> denied;
    for (const std::string& line : split_trimmed(answer, "\n")) {
      constexpr std::string_view kBeforeShare = ") to ";
      if (line.starts_with("Deny connection from "))
        denied.push_back(line.substr(line.find(kBeforeShare) + kBeforeShare.size()));
    }
    if (!answer.contains("Allow connection from ")) {
      changes.run({"smbcontrol", "smbd", "kill-client-ip", address});
      continue;
    }
    for (const std::string& process : processes) {
      for (const std::string& share : denied) tell_process(process, {"close-share", "--", share});
    }
  }
}

void apply_clients(const Settings& settings, Changes& changes) {
  std::vector<std::string> addresses;
  for (const auto& [address, processes] : connected_hosts(changes)) addresses.push_back(address);
  for (const std::string& address : entries_of(refused_addresses(settings, addresses)))
    changes.run({"smbcontrol", "smbd", "kill-client-ip", address});
}

bool differ_in(const SambaSection& one, const SambaSection& other, std::initializer_list<const char*> names) {
  return std::ranges::any_of(names, [&](const char* name) { return one.value(name) != other.value(name); });
}

// smbd compares the lists with the forced user, and notices a lost right to write only through the read list.
bool can_be_rechecked(const SambaSection& old, const SambaSection& next) {
  return !is_homes(next.name) && next.value("forceuser").empty() && next.value("forcegroup").empty() &&
         (next.value("readlist") == kEveryUser || !differ_in(old, next, {"readonly", "writelist"}));
}

}  // namespace

ShareChanges share_changes(const std::string& applied, const std::string& wanted) {
  ShareChanges changes;
  const SambaSections sections = effective_sections(wanted);
  for (const SambaSection& old : effective_sections(applied)) {
    const SambaSection* next = find_section(sections, old.name);
    changes.hosts |= next != nullptr && differ_in(old, *next, {"hostsallow", "hostsdeny", "hostnamelookups"});
    changes.logins |= old.is_global() && next != nullptr &&
                      differ_in(old, *next, {"usernamemap", "usernamemapscript", "maptoguest", "guestaccount"});
    if (old.is_global()) continue;
    if (next == nullptr || (is_homes(old.name) && differ_in(old, *next, {"hostsallow", "hostsdeny"})) ||
        differ_in(old, *next,
                  {"path", "available", "forceuser", "forcegroup", "adminusers", "guestok", "guestonly", "vetofiles",
                   "followsymlinks", "widelinks", "serversmbencrypt"})) {
      changes.closed.push_back(old.name);
    } else if (differ_in(old, *next, {"validusers", "invalidusers", "readonly", "readlist", "writelist"})) {
      (can_be_rechecked(old, *next) ? changes.rechecked : changes.closed).push_back(old.name);
    }
  }
  return changes;
}

void reload_samba(const Settings& settings, const std::string& applied, const std::string& wanted, Changes& changes) {
  changes.run({"smbcontrol", "smbd", "reload-config"});
  const std::string before = testparm_output({applied}, "\n[global]\n", changes);
  const std::string after = testparm_output({wanted}, "\n[global]\n", changes);
  if (!changes.ok()) return;
  const ShareChanges changed = share_changes(before, after);
  if (changed.logins || std::ranges::any_of(changed.closed, is_homes))
    end_sessions([](const std::string&) { return true; }, changes);
  for (const std::string& name : changed.closed) changes.run({"smbcontrol", "smbd", "close-share", "--", name});
  for (const std::string& name : changed.rechecked)
    changes.run({"smbcontrol", "smbd", "close-denied-share", "--", name});
  if (changed.hosts && settings("include").empty()) apply_clients(settings, changes);
  if (changed.hosts && !settings("include").empty()) apply_included_hosts(wanted, effective_sections(after), changes);
}

void disconnect_users(const std::set<std::string>& users, Changes& changes) {
  if (!users.empty()) end_sessions([&users](const std::string& user) { return users.contains(user); }, changes);
}

}  // namespace hapair::files
