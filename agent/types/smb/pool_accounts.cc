#include "agent/types/smb/pool_accounts.h"

#include <fmt/core.h>
#include <algorithm>
#include <functional>
#include "agent/base/os/text.h"
#include "agent/types/files/settings.h"
#include "ccm/base/join.h"

namespace hapair::files {
namespace {

// Above the IDs of Debian's and systemd's accounts, and below the subordinate IDs.
constexpr unsigned kFirstAccountId = 70000;
constexpr unsigned kLastAccountId = 99999;

// Samba ignores the case of a name.
bool is_account_name(const std::string& name) {
  constexpr std::size_t kLongest = 32;
  return letters_and(name, "._-") && name == in_lower_case(name) && name.size() <= kLongest && name.front() >= 'a';
}

std::string lines_without(const std::string& file, const std::function<bool(const std::string&)>& is_replaced) {
  std::string kept;
  for (const std::string& line : split_trimmed(file, "\n")) {
    if (!is_replaced(line.substr(0, line.find(':')))) kept += line + "\n";
  }
  return kept;
}

}  // namespace

std::expected<PoolAccounts, std::string> PoolAccounts::parse(const std::string& text) {
  PoolAccounts accounts;
  for (const std::string& line : entries_of(text)) {
    const bool is_group = line.starts_with('@');
    const std::vector<std::string> words = split_trimmed(line.substr(is_group ? 1 : 0), ":,");
    const unsigned id = words.size() < 2 ? 0 : parse_number<unsigned>(words[1]).value_or(0);
    if (id < kFirstAccountId || id > kLastAccountId || !is_account_name(words[0]) || (!is_group && words.size() > 2) ||
        !std::all_of(words.begin() + 2, words.end(), is_account_name))
      return std::unexpected("the pool's accounts have the damaged line " + shown(line));
    if (is_group) {
      accounts.groups_[words[0]] = {id, {words.begin() + 2, words.end()}};
    } else {
      accounts.users_[words[0]] = id;
    }
  }
  return accounts;
}

std::string PoolAccounts::text() const {
  std::string text;
  for (const auto& [name, id] : users_) text += fmt::format("{}:{}\n", name, id);
  for (const auto& [name, group] : groups_)
    text += fmt::format("@{}:{}:{}\n", name, group.id, joined(group.members, ","));
  return text;
}

unsigned PoolAccounts::next_id() const {
  unsigned next = kFirstAccountId;
  for (const auto& [name, id] : users_) next = std::max(next, id + 1);
  for (const auto& [name, group] : groups_) next = std::max(next, group.id + 1);
  return next;
}

std::expected<void, std::string> PoolAccounts::add(const std::string& user, const std::vector<std::string>& groups) {
  std::vector<std::string> names = groups;
  names.push_back(user);
  if (const auto bad = std::ranges::find_if_not(names, is_account_name); bad != names.end())
    return std::unexpected(shown(*bad) + " is not a name; use up to 32 small letters, digits, '.', '_' and '-'");
  if (groups_.contains(user) ||
      std::ranges::any_of(groups, [&](const std::string& name) { return name == user || has_user(name); }))
    return std::unexpected("a user and a group cannot have the same name");
  if (next_id() + groups.size() > kLastAccountId) return std::unexpected("the pool has too many accounts");
  users_.try_emplace(user, next_id());
  if (groups.empty()) return {};
  leave_groups(user);
  for (const std::string& name : groups) groups_.try_emplace(name, Group{next_id()}).first->second.members.insert(user);
  return {};
}

std::vector<std::string> PoolAccounts::groups_of(const std::string& user) const {
  std::vector<std::string> names;
  for (const auto& [name, group] : groups_) {
    if (group.members.contains(user)) names.push_back(name);
  }
  return names;
}

void PoolAccounts::leave_groups(const std::string& user) {
  for (auto& [name, group] : groups_) group.members.erase(user);
}

std::string PoolAccounts::passwd_with(const std::string& node_file) const {
  std::string text = lines_without(node_file, [this](const std::string& name) { return has_user(name); });
  for (const auto& [name, id] : users_)
    text += fmt::format("{0}:*:{1}:{1}::/nonexistent:/usr/sbin/nologin\n", name, id);
  return text;
}

std::string PoolAccounts::group_with(const std::string& node_file) const {
  std::string text = lines_without(node_file, [this](const std::string& name) { return has_group(name); });
  for (const auto& [name, id] : users_) text += fmt::format("{}:*:{}:\n", name, id);
  for (const auto& [name, group] : groups_)
    text += fmt::format("{}:*:{}:{}\n", name, group.id, joined(group.members, ","));
  return text;
}

}  // namespace hapair::files
